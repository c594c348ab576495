/** The console: one page that shows the cluster from the replica of the agent that serves it. */
import './looks/tokens.css'
import './looks/text.css'
import './looks/frame.css'
import './looks/parts.css'
import { render } from 'preact'
import { followEvents } from './data/events.ts'
import { finishLogin, isBackFromLogin } from './data/login.ts'
import './data/theme.ts'
import { App } from './frame/app.tsx'

function start(): void {
  void followEvents()
  render(<App />, document.body)
}

if (isBackFromLogin()) void finishLogin().then(start)
else start()
