import { execFileSync } from 'node:child_process'
import { describe, expect, test } from 'vitest'
import { scriptFor } from '../../../server/host/cli/syntax/completions.ts'
import { SHELLS } from '../../../server/host/cli/syntax/table.ts'
import { folderWith } from '../../support/folder.ts'

/** Scripts that load `~/_respcast` and print the candidates for `$LINE`, one on each line. */
const DRIVERS = {
  bash: String.raw`
    source ~/_respcast
    read -ra COMP_WORDS <<< "$LINE"
    [[ $LINE == *' ' ]] && COMP_WORDS+=('')
    COMP_CWORD=$(($(wc -w <<< "$LINE.") - 1))
    _respcast
    printf '%s\n' ${'"${COMPREPLY[@]}"'}`,
  // Zsh completes only in a terminal. This is the first Tab of a new shell, which finds the script in its fpath.
  zsh: String.raw`
    zmodload zsh/zpty
    zpty shell zsh -di
    zpty -r shell seen '*ready>*'
    zpty -w -n shell "$LINE"$'\t'
    zpty -r shell seen '*finished*'
    zpty -d shell
    cat ~/found`,
  fish: 'source ~/_respcast; complete -C $LINE | cut -f 1',
}

const ZSH_SETUP = `
  fpath=(~ $fpath); autoload -U compinit; compinit -u -D
  compadd() {
    local -a found
    if (( ! $@[(I)-[ODA]] )); then builtin compadd -O found "$@"; print -rl -- $found >> ~/found; fi
    builtin compadd "$@"
  }
  tab() { zle complete-word; print finished }
  zle -N tab; bindkey '^I' tab
  PS1='ready>'`

describe.each(SHELLS)('completion in %s', (shell) => {
  test.each([
    ['tok', ['token']],
    ['init', ['init', 'initial.conf']],
    ['--jwt-issu', ['--jwt-issuer']],
    ['my', ['my.conf']],
    ['wi', [expect.stringMatching(/^with\\? space$/)]],
    ['--aclfile my', ['my.conf']],
    ['token ', ['explain', 'mint', 'verify']],
    ['token mint --ro', ['--role']],
    ['token mint m', ['my.conf']],
    ['token verify x --http-bi', ['--http-bind']],
    ['completion ', ['bash', 'fish', 'zsh']],
    [
      'init --',
      '--audience --channels --env --help --history --hook --issuer --origin --presence'.split(' '),
    ],
    ['initial.conf --http-bi', ['--http-bind']],
    ['--check my.conf --stric', ['--strict']],
    ['remo', ['remove-member']],
    ['help unb', ['unban']],
    ['ban 42 --d', ['--dry-run']],
    ['history news --order ', ['asc', 'desc']],
    ['ban 42 --reason ', []],
    ['ban 42 --password-file m', ['my.conf']],
    ['token mint --platf', ['--platform']],
    ['healthcheck --healt', ['--healthz']],
    ['--appendonly', []],
  ])('%j has its candidates', (line, expected) => {
    const home = folderWith({ _respcast: scriptFor(shell), '.zshrc': ZSH_SETUP, found: '' })
    const found = execFileSync(shell, ['-c', DRIVERS[shell]], {
      cwd: folderWith({ 'my.conf': '', 'initial.conf': '', 'with space': '' }),
      env: { PATH: process.env['PATH'], HOME: home, TERM: 'xterm', LINE: `respcast ${line}` },
      encoding: 'utf8',
      timeout: 20_000,
    })
    expect([...new Set(found.split('\n'))].filter(Boolean).sort()).toEqual(expected)
  })
})
