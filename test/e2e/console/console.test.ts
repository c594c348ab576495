/** The console in a browser, page by page, with one cluster behind it. */
import { end } from './bed.ts'
import './pages.ts'
import './routes.ts'
import './job.ts'
import './packages.ts'
import './simulations.ts'
import './access.ts'
import './resources.ts'
// One of its tests ends an agent.
import './nodes.ts'
import './silence.ts'

end.run()
