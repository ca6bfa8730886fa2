import { readFileSync } from 'node:fs'
import { SignJWT } from 'jose'

const secret = readFileSync('jwt-secret', 'utf8').trimEnd()
const token = await new SignJWT({ respcast: { roles: ['member'], channels: ['room:7'] } })
  .setProtectedHeader({ alg: 'HS256' })
  .setIssuer('respcast')
  .setAudience('respcast')
  .setSubject('42')
  .setIssuedAt()
  .setExpirationTime('15m')
  .sign(new TextEncoder().encode(secret))
console.log(token)
