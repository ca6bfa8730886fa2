import { tokenMinter } from 'respcast/token'

const minter = tokenMinter<{ org: string }>({
  issuer: 'https://accounts.example.com',
  audience: 'chat',
  secret: process.env['RESPCAST_JWT_SECRET'] ?? '',
})

const token = await minter.mint({
  sub: '42',
  roles: ['member'],
  channels: ['room:7'],
  claims: { org: 'acme' },
})
console.log(token)
