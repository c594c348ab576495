/** All acceptance tests by name. The usage in scripts/trial.ts describes them. */

import { tryAutoscale } from '../trials/autoscale/trial.ts'
import { tryBackups } from '../trials/backups.ts'
import { tryCatchingUp } from '../trials/catching-up.ts'
import { tryCharts } from '../trials/charts.ts'
import { tryClients } from '../trials/clients/trial.ts'
import { tryCompose } from '../trials/compose/trial.ts'
import { tryIsolatedHadoop } from '../trials/data/isolated-hadoop.ts'
import { tryIsolatedStores } from '../trials/data/isolated-stores.ts'
import { tryScaling } from '../trials/data/scaling.ts'
import { trySparkUpgrade } from '../trials/data/spark-upgrade.ts'
import { tryData } from '../trials/data/trial.ts'
import { tryDataUpgrade } from '../trials/data/upgrade.ts'
import { tryDcos } from '../trials/dcos/trial.ts'
import { tryDisasters } from '../trials/disasters/trial.ts'
import { tryDoctor } from '../trials/doctor/trial.ts'
import { countImports } from '../trials/imports/count.ts'
import { tryImports } from '../trials/imports/trial.ts'
import { tryIngress } from '../trials/ingress/trial.ts'
import { tryInstall, tryInstallOnUbuntu } from '../trials/install/trial.ts'
import { tryJoin } from '../trials/join/trial.ts'
import { tryKeys } from '../trials/keys/trial.ts'
import { tryRbac } from '../trials/kubectl/rbac.ts'
import { tryKubectl } from '../trials/kubectl/trial.ts'
import { tryLeaders } from '../trials/leaders/trial.ts'
import { trySimulatedHistories } from '../trials/linearizable/simulated.ts'
import { tryLinearizable } from '../trials/linearizable/trial.ts'
import { tryMesh } from '../trials/mesh/trial.ts'
import { tryMesos } from '../trials/mesos/trial.ts'
import { tryNewUser } from '../trials/new-user/trial.ts'
import { tryOperator } from '../trials/operator/trial.ts'
import { tryOperators } from '../trials/operators/trial.ts'
import { tryOutlets } from '../trials/outlets/trial.ts'
import { tryPackage } from '../trials/packages.ts'
import { tryPeers } from '../trials/peers/trial.ts'
import { tryPods } from '../trials/pods/trial.ts'
import { tryProduction } from '../trials/production/trial.ts'
import { tryCertManager } from '../trials/public-operators/certificates.ts'
import { tryCloudNativePg } from '../trials/public-operators/cloudnative-pg.ts'
import { trySimulatedRebalance } from '../trials/rebalance/simulated.ts'
import { tryRebalance } from '../trials/rebalance/trial.ts'
import { tryResources } from '../trials/resources/trial.ts'
import { tryServers } from '../trials/servers/trial.ts'
import { tryServices } from '../trials/services/trial.ts'
import { trySignatures } from '../trials/signatures/trial.ts'
import { tryUpgrade } from '../trials/upgrade/trial.ts'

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
  signatures: trySignatures,
  join: tryJoin,
  'catching-up': tryCatchingUp,
  mesh: tryMesh,
  keys: tryKeys,
  peers: tryPeers,
  install: tryInstall,
  'install-ubuntu': tryInstallOnUbuntu,
  'new-user': tryNewUser,
  servers: tryServers,
  upgrade: tryUpgrade,
  disasters: tryDisasters,
  doctor: tryDoctor,
  charts: tryCharts,
  clients: tryClients,
  dcos: tryDcos,
  mesos: tryMesos,
  compose: tryCompose,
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
