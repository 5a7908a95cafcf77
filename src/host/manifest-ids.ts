/** Every id that package.json and the code both name. A unit test keeps the two alike. */
import { allKinds, commonKinds } from '../protocol/server-kinds.ts';

export const section = 'distributedLab';
/** Scheme of the read-only documents: the labs' code and what the doctor found. */
export const scheme = 'distributed-lab';

export const commands = {
  start: 'distributedLab.start',
  startThisLab: 'distributedLab.startThisLab',
  runScene: 'distributedLab.runScene',
  runThisScene: 'distributedLab.runThisScene',
  stopScene: 'distributedLab.stopScene',
  breakMyCode: 'distributedLab.breakMyCode',
  watchTrial: 'distributedLab.watchTrial',
  chooseClient: 'distributedLab.chooseClient',
  nextScene: 'distributedLab.nextScene',
  resetLab: 'distributedLab.resetLab',
  openPanel: 'distributedLab.openPanel',
  openGuide: 'distributedLab.openGuide',
  stopServices: 'distributedLab.stopServices',
  copyAddress: 'distributedLab.copyAddress',
  doctor: 'distributedLab.doctor',
  showLog: 'distributedLab.showLog',
  openHistory: 'distributedLab.openHistory',
  replayHistory: 'distributedLab.replayHistory',
  shareRun: 'distributedLab.shareRun',
  debugScene: 'distributedLab.debugScene',
  showOnTimeline: 'distributedLab.showOnTimeline',
  watch: 'distributedLab.watch',
  openExercise: 'distributedLab.openExercise',
  runExercise: 'distributedLab.runExercise',
  hint: 'distributedLab.hint',
  showSolution: 'distributedLab.showSolution',
  markDone: 'distributedLab.markDone',
  resetExercise: 'distributedLab.resetExercise',
  questions: 'distributedLab.questions',
  askQuestion: 'distributedLab.askQuestion',
} as const;

export const inspectorCommands = {
  startServices: 'distributedLab.startServices',
  stopSandbox: 'distributedLab.stopSandbox',
  openInspector: 'distributedLab.openInspector',
  openSandboxTerminal: 'distributedLab.openSandboxTerminal',
  copySandboxUrls: 'distributedLab.copySandboxUrls',
  copySandboxUrl: 'distributedLab.copySandboxUrl',
  copyJdbcUrl: 'distributedLab.copyJdbcUrl',
  inspectServer: 'distributedLab.inspectServer',
  detachServer: 'distributedLab.detachServer',
  forgetServer: 'distributedLab.forgetServer',
  // Command variables for launch configurations and tasks.
  redisUrl: 'distributedLab.redisUrl',
  zookeeperHosts: 'distributedLab.zookeeperHosts',
  postgresUrl: 'distributedLab.postgresUrl',
  postgresJdbcUrl: 'distributedLab.postgresJdbcUrl',
  mariadbUrl: 'distributedLab.mariadbUrl',
  mariadbJdbcUrl: 'distributedLab.mariadbJdbcUrl',
} as const;
export type InspectorCommand = keyof typeof inspectorCommands;

/** A lab's own command is this and its id: `distributedLab.start.redis-lock`. */
export const startPrefix = 'distributedLab.start.';

export const views = {
  container: 'distributedLab',
  labs: 'distributedLab.labs',
  services: 'distributedLab.services',
} as const;

/** The panel's view type, for the serializer. */
export const panelType = 'distributedLab.panel';
export const inspectorPanelTypes = {
  sandbox: 'distributedLab.sandboxInspector',
  attach: 'distributedLab.attachInspector',
} as const;

/** Context keys, for `when` clauses and the walkthrough's progress. */
export const contexts = {
  /** A lab is open: its services are up or starting. */
  labOpen: 'distributedLab.labOpen',
  /** closed, starting, ready, running, stopping. */
  phase: 'distributedLab.phase',
  servicesRunning: 'distributedLab.servicesRunning',
  sandboxRunning: 'distributedLab.sandboxRunning',
  /** The Inspector is attached to at least one of the user's servers. */
  attached: 'distributedLab.attached',
  /** A run of this window has left a history. */
  hasHistory: 'distributedLab.hasHistory',
  /** In this window a scene has shown a violation, has held, and a verdict's line was opened. */
  sawViolation: 'distributedLab.sawViolation',
  sawHold: 'distributedLab.sawHold',
  sawLine: 'distributedLab.sawLine',
} as const;

/** The settings below `distributedLab.`, as `protocol/settings.ts` nests them. */
export const settingKeys = [
  'runtime',
  ...allKinds.map((kind) => `images.${kind}` as const),
  ...commonKinds.map((kind) => `external.${kind}` as const),
  'containers.memory',
  'containers.processes',
  'containers.pullTimeout',
  'historyFolder',
  'search.seconds',
  'language',
  'sandbox.servers',
  'inspector.lockKeys',
  'inspector.ignoreKeys',
  'pythonPath',
] as const;
export type SettingKey = (typeof settingKeys)[number];
