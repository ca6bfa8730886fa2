export default {
  env: { RESPCAST_URL: process.env.RESPCAST_URL ?? 'http://127.0.0.1:8080' },
}
