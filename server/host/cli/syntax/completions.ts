import { DIRECTIVES, takesEffect } from '../../../foundation/config/directives.ts'
import type { Command } from './command.ts'
import { misuse } from './parse.ts'
import { COMMANDS, SERVE, SHELLS, subcommandsOf } from './table.ts'

/** Returns the output of `respcast completion`. @throws {BackendError} `BADREQUEST` */
export function scriptFor(shell: string | undefined): string {
  switch (shell) {
    case 'bash':
      return bash()
    case 'zsh':
      return zsh()
    case 'fish':
      return fish()
    default:
      throw misuse(`the shell must be one of ${SHELLS.join(', ')}`)
  }
}

/** A word to offer, and its help. */
type Candidate = readonly [word: string, text?: string]

/** The candidates at one place of the command line. */
interface Place {
  /** Globs for the arguments before the cursor, each followed by a space. */
  readonly after: readonly string[]
  readonly candidates: readonly Candidate[]
  readonly takesFiles: boolean
}

const bare = (words: readonly string[]): Candidate[] => words.map((word) => [word])

const FIRST_WORDS = COMMANDS.filter(({ name }) => !name.includes(' ')).map(
  ({ name, summary }): Candidate => [name, summary],
)

/** Directives that people set, as flags. */
const DIRECTIVE_FLAGS = DIRECTIVES.filter(takesEffect).map(({ name }): Candidate => {
  const common = SERVE.flags.find((flag) => flag.name === `--${name}`)
  return common ? [common.name, common.text] : [`--${name}`]
})

function placesOf(command: Command): Place[] {
  const { name, operands, flags, directives = [] } = command
  const place = (after: string[], candidates: readonly Candidate[], takesFiles = false): Place => ({
    after: after.map((glob) => `${name} ${glob}`),
    candidates,
    takesFiles,
  })
  const subcommands = subcommandsOf(command).map((each): Candidate => [
    each.name.slice(name.length + 1),
    each.summary,
  ])
  if (subcommands.length > 0) return [place([''], subcommands)]
  const words = operands[0]?.completes
  if (words)
    return [place([''], words === 'commands' ? FIRST_WORDS : bare(words)), place(['*'], [])]
  const withValue = flags.filter(({ value, takesWords }) => value && !takesWords)
  const free = withValue.filter(({ completes }) => !completes).map((flag) => `*${flag.name} `)
  const candidates = [
    ...flags.map((flag): Candidate => [flag.name, flag.text]),
    ...(directives === 'all' ? DIRECTIVE_FLAGS : bare(directives.map((each) => `--${each}`))),
    ...bare(['--help']),
  ]
  return [
    ...withValue.flatMap(({ name: flag, completes }) => {
      if (completes === 'files') return place([`*${flag} `], [], true)
      return completes ? place([`*${flag} `], bare(completes)) : []
    }),
    ...(free.length > 0 ? [place(free, [])] : []),
    place(['*'], candidates, operands.length > 0),
  ]
}

/** The first place that matches counts, in every shell. The last one is the server's. */
const PLACES: readonly Place[] = [
  { after: [''], candidates: [...FIRST_WORDS, ...DIRECTIVE_FLAGS], takesFiles: true },
  ...COMMANDS.filter((command) => command !== SERVE).flatMap(placesOf),
  { after: ['*'], candidates: DIRECTIVE_FLAGS, takesFiles: true },
]

function quoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`
}

/** Branches of a `case` of bash or zsh that set `list` and `files`. */
function branches(show: (candidate: Candidate) => string): string {
  return PLACES.map(({ after, candidates, takesFiles }) => {
    const pattern = after.map((glob) => glob.split('*').map(quoted).join('*')).join('|')
    return `    ${pattern}) files=${takesFiles} list=(${candidates.map(show).map(quoted).join(' ')}) ;;`
  }).join('\n')
}

function bash(): string {
  return `_respcast() {
  local word=\${COMP_WORDS[COMP_CWORD]} before= each files list
  for each in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do before+="$each "; done
  case $before in
${branches(([word]) => word)}
  esac
  COMPREPLY=()
  for each in "\${list[@]}"; do
    if [[ $each == "$word"* && ($word || $each != -*) ]]; then COMPREPLY+=("$each"); fi
  done
  if $files; then
    while IFS= read -r each; do COMPREPLY+=("$each"); done < <(compgen -f -- "$word")
  fi
}
complete -o filenames -F _respcast respcast
`
}

function zsh(): string {
  return `#compdef respcast
_respcast() {
  local before= each files result=1
  local -a list
  for each in \${words[2,CURRENT-1]}; do before+="$each "; done
  case $before in
${branches((candidate) => candidate.join(':'))}
  esac
  [[ $PREFIX == -* ]] || list=(\${list:#-*})
  _describe argument list && result=0
  $files && _files && result=0
  return result
}
# Works both when autoloaded from fpath and when sourced.
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then _respcast "$@"; else compdef _respcast respcast; fi
`
}

function fish(): string {
  const cases = PLACES.map(
    ({ after }, at) => `    case ${after.map(quoted).join(' ')}; test $argv = ${at}`,
  )
  const rules = PLACES.flatMap(({ candidates, takesFiles }, at) => {
    const options = candidates.map(
      ([word, text = '']) =>
        `${word.startsWith('--') ? `-l ${word.slice(2)}` : `-a ${word}`} -d ${quoted(text)}`,
    )
    if (!takesFiles) options.push('-f')
    return options.map((option) => `complete -c respcast -n '__respcast_at ${at}' ${option}`)
  })
  return `function __respcast_at
  set -l before (commandline -opc)[2..] ''
  switch "$before"
${cases.join('\n')}
  end
end
${rules.join('\n')}
`
}
