import { readFileSync } from 'node:fs'
import { tokenMinter } from 'respcast/token'

const secret = readFileSync('jwt-secret')
const minter = tokenMinter({ issuer: 'https://accounts.example.com', audience: 'chat', secret })
const token = await minter.mint({ sub: '42', roles: ['member'], info: { name: 'Ann' }, claims: { rooms: [7] } })
