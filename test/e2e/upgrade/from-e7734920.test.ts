import { upgrade } from './rolling.ts'

upgrade.run()
