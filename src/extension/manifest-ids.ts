/** The IDs shared by package.json and the code. A unit test checks that they match. */
import { allKinds, commonKinds } from '../common/servers/server-kinds.ts';

export const section = 'distributedLab';
/** The URI scheme for read-only documents, such as lab code and the Doctor report. */
export const scheme = 'distributed-lab';

export const commands = {
  start: 'distributedLab.start',
  startThisLab: 'distributedLab.startThisLab',
  runScene: 'distributedLab.runScene',
  runThisScene: 'distributedLab.runThisScene',
  stopScene: 'distributedLab.stopScene',
  checkMyCode: 'distributedLab.checkMyCode',
  breakMyCode: 'distributedLab.breakMyCode',
  watchTrial: 'distributedLab.watchTrial',
  chooseClient: 'distributedLab.chooseClient',
  nextScene: 'distributedLab.nextScene',
  resetLab: 'distributedLab.resetLab',
  openPanel: 'distributedLab.openPanel',
  openGuide: 'distributedLab.openGuide',
  openManual: 'distributedLab.openManual',
  addSampleProgram: 'distributedLab.addSampleProgram',
  stopServices: 'distributedLab.stopServices',
  copyAddress: 'distributedLab.copyAddress',
  doctor: 'distributedLab.doctor',
  showLog: 'distributedLab.showLog',
  openHistory: 'distributedLab.openHistory',
  replayHistory: 'distributedLab.replayHistory',
  shareRun: 'distributedLab.shareRun',
  stepMode: 'distributedLab.stepMode',
  undoMove: 'distributedLab.undoMove',
  restartChallenge: 'distributedLab.restartChallenge',
  saveSchedule: 'distributedLab.saveSchedule',
  openSchedule: 'distributedLab.openSchedule',
  debugScene: 'distributedLab.debugScene',
  showOnTimeline: 'distributedLab.showOnTimeline',
  watch: 'distributedLab.watch',
  openExercise: 'distributedLab.openExercise',
  runExercise: 'distributedLab.runExercise',
  hint: 'distributedLab.hint',
  showSolution: 'distributedLab.showSolution',
  markDone: 'distributedLab.markDone',
  changeLanguage: 'distributedLab.changeExerciseLanguage',
  resetExercise: 'distributedLab.resetExercise',
  questions: 'distributedLab.questions',
  askQuestion: 'distributedLab.askQuestion',
  reviewCode: 'distributedLab.reviewCode',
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
  toggleMarks: 'distributedLab.toggleMarks',
  // Command variables for launch configurations and tasks.
  redisUrl: 'distributedLab.redisUrl',
  zookeeperHosts: 'distributedLab.zookeeperHosts',
  postgresUrl: 'distributedLab.postgresUrl',
  postgresJdbcUrl: 'distributedLab.postgresJdbcUrl',
  mysqlUrl: 'distributedLab.mysqlUrl',
  mysqlJdbcUrl: 'distributedLab.mysqlJdbcUrl',
  mariadbUrl: 'distributedLab.mariadbUrl',
  mariadbJdbcUrl: 'distributedLab.mariadbJdbcUrl',
} as const;
export type InspectorCommand = keyof typeof inspectorCommands;

export const appCommands = {
  breakMyService: 'distributedLab.breakMyService',
  recordService: 'distributedLab.recordService',
  createServiceFile: 'distributedLab.createServiceFile',
  addServiceRequest: 'distributedLab.addServiceRequest',
  acceptInvariants: 'distributedLab.acceptInvariants',
  addSampleService: 'distributedLab.addSampleService',
  showServiceResult: 'distributedLab.showServiceResult',
  replayServiceCase: 'distributedLab.replayServiceCase',
  startIncident: 'distributedLab.startIncident',
  openLesson: 'distributedLab.openLesson',
} as const;
export type AppCommand = keyof typeof appCommands;

/** The prefix of each lab's start command, as in `distributedLab.start.redis-lock`. */
export const startPrefix = 'distributedLab.start.';

export const views = {
  container: 'distributedLab',
  labs: 'distributedLab.labs',
  services: 'distributedLab.services',
} as const;

/** The view type that VS Code uses to restore the panel after a reload. */
export const panelType = 'distributedLab.panel';
export const inspectorPanelTypes = {
  sandbox: 'distributedLab.sandboxInspector',
  attach: 'distributedLab.attachInspector',
} as const;

/** Context keys, for `when` clauses and the walkthrough's progress. */
export const contexts = {
  /** Whether the window has a current lab, even if its servers are stopped. */
  labSelected: 'distributedLab.labSelected',
  /** Whether the active editor shows an exercise. */
  exerciseActive: 'distributedLab.exerciseActive',
  /** Whether a lab's servers are running or starting. */
  labOpen: 'distributedLab.labOpen',
  /** One of `closed`, `starting`, `ready`, `running` or `stopping`. */
  phase: 'distributedLab.phase',
  /** Whether a challenge is open in step mode. */
  stepping: 'distributedLab.stepping',
  servicesRunning: 'distributedLab.servicesRunning',
  sandboxRunning: 'distributedLab.sandboxRunning',
  /** Whether the Inspector is attached to at least one of the user's servers. */
  attached: 'distributedLab.attached',
  /** Whether a run in this window has saved a history. */
  hasHistory: 'distributedLab.hasHistory',
  /** Whether Break My Service has finished a search in this window. */
  hasServiceResult: 'distributedLab.hasServiceResult',
  /**
   * Walkthrough milestones in this window: a scene failed, its fix passed, and the user opened an exercise or a
   * verdict's source line.
   */
  sawViolation: 'distributedLab.sawViolation',
  sawHold: 'distributedLab.sawHold',
  sawExercise: 'distributedLab.sawExercise',
  sawLine: 'distributedLab.sawLine',
} as const;

/** Setting names without the `distributedLab.` prefix, matching the structure in `protocol/settings.ts`. */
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
  'sandbox.lowerCaseTableNames',
  'inspector.lockKeys',
  'inspector.ignoreKeys',
  'transactionMarks',
  'pythonPath',
  'exerciseLanguage',
] as const;
export type SettingKey = (typeof settingKeys)[number];
