import { createPrivateKey, generateKeyPairSync } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { normalizePem } from '../../../../server/foundation/base/pem.ts'
import { SAVED_FORMS } from '../../../support/saved-forms.ts'

const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const PEM = publicKey.export({ type: 'spki', format: 'pem' })

const normalized = (text: string): string => normalizePem(Buffer.from(text)).toString()

const PASTED: [string, (pem: string) => string][] = [
  ['with literal \\n', (pem) => pem.replaceAll('\n', '\\n')],
  ['with literal \\r\\n', (pem) => pem.replaceAll('\n', '\\r\\n')],
  ['as a JSON string', (pem) => JSON.stringify(pem).replaceAll('/', '\\/')],
  ['as an assignment', (pem) => `KEY=${JSON.stringify(pem)}`],
  ['indented', (pem) => pem.replaceAll(/^/gm, '    ')],
  ['on one line with spaces', (pem) => pem.replaceAll('\n', ' ')],
  ['on one line', (pem) => pem.replaceAll('\n', '')],
]

describe('normalizePem', () => {
  test.each(SAVED_FORMS)('reads %s', (_name, save) => {
    expect(normalizePem(save(PEM)).toString()).toBe(PEM)
  })

  test.each(PASTED)('restores a chain %s', (_name, paste) => {
    expect(`\n${normalized(paste(PEM + PEM))}`).toContain(`\n${PEM}${PEM}`)
  })

  test.each(PASTED)('keeps the headers of an encrypted key %s', (_name, paste) => {
    const passphrase = 'passphrase'
    const pem = privateKey.export({ type: 'sec1', format: 'pem', cipher: 'aes128', passphrase })
    const key = normalized(paste(pem))
    expect(createPrivateKey({ key, passphrase }).equals(privateKey)).toBe(true)
  })

  test.each([`#${PEM}`, `# ${PEM}`, PEM.replaceAll(/^/gm, '# '), PEM.slice(0, -20)])(
    'leaves a disabled or truncated block alone: %#',
    (text) => {
      expect(normalized(text)).toBe(text)
    },
  )
})
