/** A framework on mesos-framework. It runs the tasks of $PLAN, and notes what it hears. frameworks.ts has the rules. */
const { appendFileSync, existsSync } = require('node:fs')
const { Scheduler, Mesos } = require('mesos-framework')
const usual = require('mesos-framework/lib/schedulerHandlers')

const { NAME, WORK, PLAN, MASTER, SECRET } = process.env
const { CommandInfo } = Mesos.getMesos()
const plan = JSON.parse(PLAN)
const note = (...words) => appendFileSync(`${WORK}/${NAME}.log`, `${words.join(' ')}\n`)
/** The library makes ids such as `framework.task-1.uuid`. */
const planned = (id) => plan.find(({ name }) => `.${id}.`.includes(`.${name}-1.`))

const [masterUrl, port] = MASTER.split(':')
const scheduler = new Scheduler({
  ...{ masterUrl, port, frameworkName: NAME, logging: { level: 'error', path: WORK } },
  // The trial freezes an agent, and the library would give up on it for good.
  ...{ masterConnectionTimeout: 600, restartStates: ['none'] },
  tasks: Object.fromEntries(
    plan.map(({ name, command, cpus }) => {
      const commandInfo = new CommandInfo(null, null, true, command)
      return [
        name,
        { priority: 1, instances: 1, commandInfo, resources: { cpus, mem: 32, disk: 0, ports: 1 } },
      ]
    }),
  ),
  handlers: {
    /** The library takes any offer for any task, so it is shown only the tasks for the host of each. */
    OFFERS({ offers }) {
      for (const offer of offers) {
        const all = this.pendingTasks
        const isHere = ({ name }) => planned(name).host === offer.url.address.ip
        this.pendingTasks = all.filter(isHere)
        usual.OFFERS.call(this, { offers: [offer] })
        this.pendingTasks.push(...all.filter((task) => !isHere(task)))
      }
    },
  },
})

/** The library subscribes again when a stream ends, but not when its connection breaks. */
function subscribe() {
  scheduler.mesosStreamId = null
  scheduler.generateRequestTemplate()
  if (SECRET) scheduler.requestTemplate.auth = `${NAME}:${SECRET}`
  scheduler.subscribe()
  const request = scheduler.httpRequest
  request.once('close', () => request === scheduler.httpRequest && setTimeout(subscribe, 1000))
}

scheduler.on('ready', subscribe)
scheduler.on('subscribed', ({ frameworkId }) => note('subscribed', frameworkId))
scheduler.on('error', (error) => note('refused', error.message ?? error))
scheduler.on('update', ({ status: { task_id, agent_id, state, uuid = '-', message = '' } }) => {
  const { name, end } = planned(task_id.value)
  note('update', name, state, uuid, message)
  if (state === 'TASK_RUNNING' && end === 'TASK_KILLED')
    scheduler.kill(task_id.value, agent_id.value)
})
scheduler.on('sent_teardown', () => process.exit(0))
const timer = setInterval(() => {
  if (!existsSync(`${WORK}/teardown`)) return
  clearInterval(timer)
  scheduler.teardown()
}, 200)
