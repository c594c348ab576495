/** The console in a browser, page by page, with one cluster behind it. */
import { suite } from 'uvu'
import { stop } from './bed.ts'
import './pages.ts'
import './job.ts'
import './submit.ts'
import './packages.ts'
import './simulations.ts'
import './access.ts'
// One of its tests ends an agent.
import './nodes.ts'
import './silence.ts'

const end = suite('e2e/console/end')
end('the cluster and the browser end', stop)
end.run()
