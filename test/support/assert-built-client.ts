import { connect as built } from '../../dist/client/client.js'
import { connect } from '../../web/client/index.ts'

// Without its alias, the project would test the sources a second time and pass.
if (connect !== built) throw new Error('The tests of the built client import its sources')
