// Each pattern needs whole words, or syntax at both ends of the value, so that a random secret does not match by chance.

/** The name of a variable, unlike a run of random letters. */
const NAME = String.raw`(?:[A-Z]{3,}(?:_[A-Z\d]{2,})+|\w*(?:PASSW|SECRET|TOKEN|[Pp]assw|[Ss]ecret|[Tt]oken|_(?:pass|pwd?|key|PASS|PWD?|KEY)\b)\w*)`

const VARIABLES = [
  /^\$?[$#]\{[\w.:/-]+\}$|^\$\{[A-Z\d_]+:?[-?=+].*\}$/,
  /^\$?\{\{(?: .*|- .*|[\w .:/|-]+)\}\}$|^<%=? .*%>$/,
  /^\$\((?:\w+|[\w/<]+ .*|<[\w./-]+)\)$|^`\w+ .*`$/,
  /^\$[A-Z_]{1,10}$|^%[A-Z_]{1,10}%$/,
  new RegExp(String.raw`^(?:\$\$?(?:env:)?${NAME}|%${NAME}%|\{${NAME}\}|__${NAME}__|@${NAME}@)$`),
  new RegExp(String.raw`\$[{(]${NAME}[})]|\{\{ [\w.]+ \}\}`),
  /^(?:process\.env\b|os\.environ\b)|^[A-Z_]+_(?:PASSWORD|SECRET|TOKEN|KEY)$/,
]

const REFERENCES = [
  /^(?:op|sm|ssm|vault|doppler|infisical|secrets?|awssm|gcpsm|ref\+\w+):\/\//,
  /^(?:arn:aws[\w-]*:|vault:\w+\/|ssm:\/|secretref:|encrypted:|ENC\[\w+,|<path:|@Microsoft\.KeyVault\()/,
  /^(?:projects\/[\w-]+|(?:\/var)?\/run|https:\/\/[\w-]+\.vault\.azure\.net)\/secrets\//,
]

const SAMPLES = [
  /^<(?:[A-Za-z][a-z_-]*|[A-Z_-]+|[\w-]+ [\w ,.-]+)>$/,
  /^[<[][\w -]*(?:secret|password|token|random|redacted)[\w -]*[>\]]$/i,
  /(?:^|[ _-])(?:(?:change|replace)[ _-]?(?:me|this|it|with|in[ _-]prod(?:uction)?)|placeholder)(?:$|[ _!\d-]|change|please)/i,
  /^(?:your|insert|enter|example|sample|dummy)(?:[ _-][\w -]*)?(?:secret|password|token|key)(?:$|[ _-]|here)/i,
  /^(?:my[ _-]?)?(?:super[ _-]?)?(?:secret|password)(?:[ _-]?(?:key|password|(?:goes[ _-])?here))?$/i,
  /^(?:todo|tbd|fixme|undefined|null|\(?redacted\)?|\[object Object\]|x{3,}|\*{3,}|•{3,}|\.{3}|…)$/i,
  // From this manual, redis.conf and jwt.io.
  /^(?:long-and-random|only-for-tests-0123456789-abcdefghij|foobared|a-string-secret-at-least-256-bits-long)$/,
]

const KINDS = [
  [VARIABLES, 'a variable or command that was not expanded'],
  [REFERENCES, 'a reference to a secret store that was not resolved'],
  [SAMPLES, 'a sample value'],
] as const

/** Bounds the time of the patterns. */
const LONGEST = 512

/** Recognizes text that stands in for a secret. @returns A clause such as `is a placeholder (a sample value)`, without the text. */
export function findPlaceholder(secret: string): string | undefined {
  if (secret.length > LONGEST) return undefined
  const text = secret
    .trim()
    .replace(/^(["'])(.*)\1$/, '$2')
    .replace(/^whsec_/, '')
  const kind = KINDS.find(([patterns]) => patterns.some((pattern) => pattern.test(text)))
  return kind && `is a placeholder (${kind[1]})`
}
