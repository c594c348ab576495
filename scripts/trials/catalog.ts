/** All acceptance tests by name. The usage in scripts/trial.ts describes them. */

import { tryAutoscale } from './autoscale/trial.ts'
import { tryBackups } from './backups.ts'
import { tryCatchingUp } from './catching-up.ts'
import { tryCharts } from './charts.ts'
import { tryClients } from './clients/trial.ts'
import { tryTogether } from './compose/together.ts'
import { tryCompose } from './compose/trial.ts'
import { tryIsolatedHadoop } from './data/isolated-hadoop.ts'
import { tryIsolatedStores } from './data/isolated-stores.ts'
import { tryScaling } from './data/scaling.ts'
import { trySparkUpgrade } from './data/spark-upgrade.ts'
import { tryData } from './data/trial.ts'
import { tryDataUpgrade } from './data/upgrade.ts'
import { tryDcos } from './dcos/trial.ts'
import { tryDisasters } from './disasters/trial.ts'
import { tryDoctor } from './doctor/trial.ts'
import { tryImage } from './image.ts'
import { countImports } from './imports/count.ts'
import { tryImports } from './imports/trial.ts'
import { tryIngress } from './ingress/trial.ts'
import { tryInstall } from './install/trial.ts'
import { tryJoin } from './join/trial.ts'
import { tryKeys } from './keys/trial.ts'
import { tryRbac } from './kubectl/rbac.ts'
import { tryKubectl } from './kubectl/trial.ts'
import { tryLeaders } from './leaders/trial.ts'
import { trySimulatedHistories } from './linearizable/simulated.ts'
import { tryLinearizable } from './linearizable/trial.ts'
import { tryMesh } from './mesh/trial.ts'
import { tryMesos } from './mesos/trial.ts'
import { tryOperator } from './operator/trial.ts'
import { tryOperators } from './operators/trial.ts'
import { tryOutlets } from './outlets/trial.ts'
import { tryPackage } from './packages.ts'
import { tryPeers } from './peers/trial.ts'
import { tryPods } from './pods/trial.ts'
import { tryProduction } from './production/trial.ts'
import { tryCertManager } from './public-operators/certificates.ts'
import { tryCloudNativePg } from './public-operators/cloudnative-pg.ts'
import { trySimulatedRebalance } from './rebalance/simulated.ts'
import { tryRebalance } from './rebalance/trial.ts'
import { tryResources } from './resources/trial.ts'
import { tryServers } from './servers/trial.ts'
import { tryServices } from './services/trial.ts'
import { trySignatures } from './signatures/trial.ts'
import { tryUpgrade } from './upgrade/trial.ts'

/** Resolves with whether it has passed. */
type Trial = (minutes?: number) => Promise<boolean> | boolean

export const trials: { readonly [name: string]: Trial } = {
  kafka: () => tryPackage('kafka'),
  postgres: () => tryPackage('postgres'),
  cassandra: () => tryPackage('cassandra'),
  hdfs: () => tryPackage('hdfs'),
  'kafka-scaling': () => tryScaling('kafka'),
  'cassandra-scaling': () => tryScaling('cassandra'),
  'kafka-upgrade': () => tryDataUpgrade('kafka'),
  'cassandra-upgrade': () => tryDataUpgrade('cassandra'),
  'hdfs-upgrade': () => tryDataUpgrade('hdfs'),
  'postgres-upgrade': () => tryDataUpgrade('postgres'),
  'spark-upgrade': trySparkUpgrade,
  'isolated-hadoop': tryIsolatedHadoop,
  'isolated-stores': tryIsolatedStores,
  backups: tryBackups,
  production: tryProduction,
  data: tryData,
  image: tryImage,
  signatures: trySignatures,
  join: tryJoin,
  'catching-up': tryCatchingUp,
  mesh: tryMesh,
  keys: tryKeys,
  peers: tryPeers,
  install: tryInstall,
  servers: tryServers,
  upgrade: tryUpgrade,
  disasters: tryDisasters,
  doctor: tryDoctor,
  charts: tryCharts,
  clients: tryClients,
  dcos: tryDcos,
  mesos: tryMesos,
  compose: tryCompose,
  together: tryTogether,
  imports: tryImports,
  'import-count': () => countImports(process.env.FILES, process.env.LIST),
  pods: tryPods,
  kubectl: tryKubectl,
  rbac: tryRbac,
  outlets: tryOutlets,
  autoscale: tryAutoscale,
  resources: tryResources,
  rebalance: tryRebalance,
  'rebalance-sim': trySimulatedRebalance,
  ingress: (minutes = 30) => tryIngress(minutes),
  linearizable: (minutes = 10) => tryLinearizable(minutes),
  'linearizable-sim': () =>
    trySimulatedHistories(Number(process.env.SEED ?? 1), Number(process.env.SEEDS ?? 1000)),
  leaders: tryLeaders,
  operator: () => tryOperator(Number(process.env.SEED ?? 1)),
  operators: tryOperators,
  'cert-manager': () => tryCertManager(process.env.CERT_MANAGER),
  'cloudnative-pg': tryCloudNativePg,
  services: tryServices,
}
