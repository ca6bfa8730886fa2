import { render } from 'preact'
import { escapeAllText } from './app/escape.ts'
import { ignoreRepeats } from './app/repeats.ts'
import { App } from './app/shell.tsx'

escapeAllText()
ignoreRepeats()
render(<App />, document.getElementById('root') as HTMLElement)
