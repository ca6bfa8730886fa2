import { readFileSync } from 'node:fs'
import { tokenMinter } from 'respcast/token'

const minter = tokenMinter({
  issuer: 'https://accounts.example.com',
  audience: 'chat',
  privateKey: readFileSync('accounts-private.pem', 'utf8'),
  algorithm: 'ES256',
})
console.log(await minter.mint({ sub: '42', roles: ['member'] }))
