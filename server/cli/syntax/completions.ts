import { DIRECTIVES, takesEffect } from '../../config/directives.ts'
import { COMMANDS, COMMON_FLAGS } from './help.ts'
import { INIT_FLAGS } from '../starter/options.ts'
import { MINT_FLAGS } from '../token/mint-flags.ts'
import {
  CONNECTION_DIRECTIVES,
  REMOTE_COMMANDS,
  SHARED_FLAGS,
  type Syntax,
} from '../remote/syntax.ts'

/** Shells that {@link completion} knows. */
export const SHELLS = ['bash', 'zsh', 'fish'] as const

const TOKEN_ACTIONS = ['mint', 'verify', 'explain']

/** The text of `--help`. */
export const USAGE = `Usage: respcast completion bash|zsh|fish

  bash   respcast completion bash > /etc/bash_completion.d/respcast
  zsh    respcast completion zsh > "\${fpath[1]}/_respcast"
  fish   respcast completion fish > ~/.config/fish/completions/respcast.fish
`

/**
 * `respcast completion bash|zsh|fish`: prints a script.
 *
 * @returns The exit code: 0, or 2 for a shell that is not known.
 */
export function completion([shell]: readonly string[]): number {
  const text = shell === '--help' ? USAGE : scriptFor(shell)
  if (text === undefined) {
    process.stderr.write(USAGE)
    return 2
  }
  process.stdout.write(text)
  return 0
}

function scriptFor(shell: string | undefined): string | undefined {
  switch (shell) {
    case 'bash':
      return bash()
    case 'zsh':
      return zsh()
    case 'fish':
      return fish()
    default:
      return undefined
  }
}

/** A word to offer, and its help. */
type Candidate = readonly [word: string, text?: string]

/** The candidates at one place of the command line. */
interface Place {
  /** Glob for the arguments before the cursor, each followed by a space. */
  readonly after: string
  readonly candidates: readonly Candidate[]
  readonly takesFiles: boolean
}

const bare = (words: readonly string[]): Candidate[] => words.map((word) => [word])

/** Directives that people set, as flags. */
const DIRECTIVE_FLAGS = DIRECTIVES.filter(takesEffect).map(({ name }): Candidate => {
  const common = COMMON_FLAGS.find(([flag]) => flag === `--${name}`)
  return common ? [common[0], common[2]] : [`--${name}`]
})

const ALL_COMMANDS = [
  ...COMMANDS,
  ...REMOTE_COMMANDS.map(({ name, summary }): Candidate => [name, summary]),
]

function placesOf({ name, flags }: Syntax): Place[] {
  const choices = flags.flatMap((flag) =>
    flag.schema.enum
      ? [{ after: `${name} *${flag.name} `, candidates: bare(flag.schema.enum), takesFiles: false }]
      : [],
  )
  const candidates = [
    ...[...flags, ...SHARED_FLAGS].map((flag): Candidate => [flag.name, flag.text]),
    ...bare([...CONNECTION_DIRECTIVES, 'help'].map((each) => `--${each}`)),
  ]
  return [...choices, { after: `${name} *`, candidates, takesFiles: true }]
}

/** The first place that matches counts, in every shell. */
const PLACES: readonly Place[] = [
  {
    after: '',
    candidates: [...ALL_COMMANDS, ['--check', 'validate a configuration'], ...DIRECTIVE_FLAGS],
    takesFiles: true,
  },
  { after: 'token ', candidates: bare(TOKEN_ACTIONS), takesFiles: false },
  {
    after: 'token mint *',
    candidates: MINT_FLAGS.map(([flag, text]) => [flag.replace(/ .*/, ''), text]),
    takesFiles: true,
  },
  ...REMOTE_COMMANDS.flatMap(placesOf),
  { after: 'help ', candidates: ALL_COMMANDS, takesFiles: false },
  { after: 'completion *', candidates: bare(SHELLS), takesFiles: false },
  { after: 'init *', candidates: bare(INIT_FLAGS), takesFiles: true },
  {
    after: '--check *',
    candidates: [['--strict', 'treat warnings as errors'], ...DIRECTIVE_FLAGS],
    takesFiles: true,
  },
  { after: '*', candidates: DIRECTIVE_FLAGS, takesFiles: true },
]

function quoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`
}

/** Branches of a `case` of bash or zsh that set `list` and `files`. */
function branches(show: (candidate: Candidate) => string): string {
  return PLACES.map(({ after, candidates, takesFiles }) => {
    const pattern = after.split('*').map(quoted).join('*')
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
  const cases = PLACES.map(({ after }, at) => `    case ${quoted(after)}; test $argv = ${at}`)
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
