import { render } from 'preact'
import { escapeAllText } from './app/escape.ts'
import { App } from './app/shell.tsx'

escapeAllText()
render(<App />, document.getElementById('root') as HTMLElement)
