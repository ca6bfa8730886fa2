import { readFileSync } from 'node:fs'
import { SignJWT } from 'jose'

const secret = readFileSync('jwt-secret', 'utf8').trimEnd()
const grants = { roles: ['member'], channels: ['room:7'] }

const token = await new SignJWT({ respcast: grants })
  .setProtectedHeader({ alg: 'HS256' })
  .setIssuer('respcast')
  .setAudience('respcast')
  .setSubject('42')
  .setIssuedAt(Date.now() / 1000)
  .setExpirationTime('15m')
  .sign(new TextEncoder().encode(secret))
console.log(token)
