import { connect, SignedOutError } from 'respcast/client'

const client = connect(url, {
  appDefaults: true,
  token: async ({ reason }) => {
    const isSignedIn = await auth0.isAuthenticated()
    if (!isSignedIn) throw new SignedOutError()

    const force = reason !== 'initial' && reason !== 'denied'
    return auth0.getTokenSilently({ cacheMode: force ? 'off' : 'on' })
  },
})
