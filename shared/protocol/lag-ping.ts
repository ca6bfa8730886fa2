/** The argument with which a `PING` asks a gateway for the `lag` push. Any other server only echoes it. */
export const LAG_PING = 'respcast-lag'
