/** Text for the panel's controls, timeline and verdict. */
import { faultLabels } from '../../src/common/faults/faults.ts';
import type { CommandBoundary } from '../../src/common/protocol/history.ts';
import { text } from '../../src/common/text/text.ts';
import { lessonStrings } from './lesson.ts';
import { byName } from './localize.ts';
import { stepStrings } from './step.ts';
import { storyStrings } from './story.ts';
import { viewStrings } from './views.ts';
import { findings } from './violation-badges.ts';

export const panelStrings = {
  ...viewStrings,
  story: storyStrings,
  /** Violation labels by verdict name. `violation` is the fallback. */
  findings,
  lesson: lessonStrings,
  stepMode: stepStrings,
  loading: text('Loading…', '正在加载…'),
  scenes: text('Scenes', '场景'),
  asExpected: text('as expected', '符合预期'),
  notAsExpected: text('not as expected', '与预期不符'),
  serviceStates: {
    stopped: text('stopped', '已停止'),
    starting: text('starting', '启动中'),
    ready: text('ready', '就绪'),
    failed: text('failed', '启动失败'),
  },
  clientCount: (n: number) => text(n === 1 ? '1 client' : `${n} clients`, `${n} 个客户端`),
  processCount: (n: number) => text(n === 1 ? '1 process' : `${n} processes`, `${n} 个进程`),
  spokenBy: (library: string) => text(`client library ${library}`, `客户端库 ${library}`),
  run: text('Run scene', '运行场景'),
  stop: text('Stop', '停止'),
  stopping: text('Stopping', '正在停止'),
  reset: text('Reset', '重置'),
  guide: text('Guide', '指南'),
  share: text('Share this run', '分享本次运行'),
  nextScene: text('Next scene', '下一个场景'),
  code: text('Code that the clients run', '客户端运行的代码'),
  exerciseScenes: text('Scene results for your code', '你的代码在各场景中的结果'),
  sceneStates: {
    holds: text('passed', '通过'),
    violated: text('failed', '失败'),
    unknown: text('undecided', '未定'),
    aborted: text('undecided', '未定'),
    untested: text('fault not injected', '故障未触发'),
    marked: text('marked as done', '已标记为完成'),
    none: text('not run yet', '尚未运行'),
  },
  nextLab: text('Next lab', '下一个实验'),
  libraries: text('Third-party libraries', '开源库'),
  everyPlace: text('Fault search', '故障搜索'),
  openFile: text('Open file', '打开文件'),
  changeLanguage: text('Change language', '切换语言'),
  hint: text('Hint', '提示'),
  nextHint: text('Next hint', '下一条提示'),
  hintNumber: (n: number, of: number) => text(`Hint ${n} of ${of}`, `提示 ${n}/${of}`),
  solution: text('Solution', '参考答案'),
  markDone: text('Mark as done', '标记为完成'),
  takeMarkBack: text('Mark as not done', '取消标记'),
  startingServices: text('Starting servers…', '正在启动服务器…'),
  serviceFailed: (service: string) =>
    text(
      `${service} did not start. Run “Distributed Lab: Doctor” to see why.`,
      `${service} 没有启动成功。请运行 “Distributed Lab: 环境诊断” 查看原因。`,
    ),
  /**
   * The label and tooltip for the button that shows hidden lanes. The label must be short enough to fit below the lane
   * names.
   */
  moreLanes: (n: number) => ({
    short: `+${n}`,
    whole: text(n === 1 ? 'Show 1 more lane' : `Show ${n} more lanes`, `再显示 ${n} 条泳道`),
  }),
  fewerLanes: text('Show only the relevant lanes', '只显示相关的泳道'),
  /** The button that expands a scene's shortened description. */
  wholeText: text('Show the full description', '显示全文'),
  thisMoment: text('At this moment', '此刻'),
  /** The comparison with another run of the same scene. */
  beside: {
    title: text('Run to compare with', '与哪次运行对比'),
    first: text('First difference:', '第一处不同：'),
    same: text('Each process performed the same operations in both runs.', '两次运行中，每个进程执行的操作都相同。'),
    nothing: text('no further operations', '没有下一步'),
    before: (name: string) => text(`${name} (previous)`, `${name}（上一次）`),
  },
  clientsBelieve: text('Client view', '客户端视角'),
  serverSays: (service: string) => text(`${service} state`, `${service} 实际状态`),
  /** The caption shared by several servers of one kind. */
  serversSay: text('Server state', '各服务器的实际状态'),
  linksAndFaults: text('links · faults', '链路 · 故障'),
  notRunYet: text('Run the scene to see what happens', '运行场景，看看会发生什么'),
  runningAside: text(
    'Runs are in progress in the background. If one fails, it will appear here.',
    '正在后台一次次地运行，哪次失败就显示在这里。',
  ),
  waitingForEvents: text('Starting clients…', '客户端正在启动…'),
  timeline: (scene: string) => text(`Timeline of ${scene}`, `“${scene}”的时间线`),
  playhead: text('Playhead', '播放头'),
  live: text('live', '实时'),
  play: text('Play', '播放'),
  pause: text('Pause', '暂停'),
  previousStep: text('Previous event', '上一个事件'),
  nextStep: text('Next event', '下一个事件'),
  speed: (factor: string) => text(`Playback speed: ${factor}`, `回放速度：${factor}`),
  beliefs: {
    absent: text('not started', '未启动'),
    idle: text('ready', '就绪'),
    waiting: text('waiting', '等待中'),
    holds: text('holding', '持有锁'),
    believes: text('stale holder', '以为自己持有'),
    releasing: text('releasing', '释放中'),
    unreleased: text('release failed', '释放失败'),
    released: text('released', '已释放'),
    lost: text('knows it lost the lock', '已知道锁丢了'),
    done: text('done', '已结束'),
    killed: text('killed', '被杀掉'),
  },
  processStates: {
    running: text('running', '运行中'),
    paused: text('has a paused operation', '有操作暂停'),
    frozen: text('frozen', '已冻结'),
    blocked: text('waiting for a lock', '正在等锁'),
    done: text('done', '已结束'),
    killed: text('killed', '被杀掉'),
  },
  attempts: (n: number) => text(n === 1 ? '1 attempt' : `${n} attempts`, `尝试 ${n} 次`),
  frozen: text('frozen', '冻结'),
  /** A client waiting at a crash point before or after a command. */
  stoppedAt: (side: CommandBoundary['side'], command: string, where: string) =>
    text(
      `stopped ${side} ${command} on ${where}`,
      `停在 ${where} 的 ${command} ${side === 'before' ? '之前' : '之后'}`,
    ),
  paused: text('paused', '停顿'),
  /** The state of the client being debugged. */
  atBreakpoint: text('paused at a breakpoint', '停在断点处'),
  /** The short form of `atBreakpoint` for the timeline. */
  breakpoint: text('at a breakpoint', '断点'),
  goesOn: text('resumed', '恢复运行'),
  /** Describes a fault that has ended. */
  over: (fault: string) => text(`fault ended: ${fault}`, `${fault}：解除`),
  linkFaults: faultLabels('link'),
  serverFaults: faultLabels('server'),
  contradicted: (service: string, owner: string) =>
    text(`owner on ${service} is ${owner}`, `${service} 上的持有者是 ${owner}`),
  holdsBar: text('holding', '持有'),
  believesBar: text('stale holder', '以为自己持有'),
  killedMark: text('killed', '被杀掉'),
  noReply: text('no response', '无响应'),
  watchTold: (event: string, key: string) => text(`watch: ${event} ${key}`, `watch 触发：${event} ${key}`),
  bothHold: (length: string) => text(`two holders · ${length}`, `同时持有 · ${length}`),
  violation: text('violation', '冲突'),
  free: text('free', '空闲'),
  /** Labels that explain why a key was removed, indexed by the cause that the server reports. */
  ends: byName({
    expired: text('expired', '过期'),
    closeSession: text('session ended', '会话结束'),
    seen: text('gone', '已消失'),
  }),
  processes: text('Processes', '进程'),
  /** The heading of the server list in a run with services. */
  servers: text('Servers', '服务器'),
  leaseLeft: text('lease remaining:', '剩余租期'),
  leaseOf: (left: string, length: string) => text(`${left} of ${length}`, `${left}，共 ${length}`),
  leaseOut: text('lease expired', '租期已过'),
  noLease: text('no lease', '没有租期'),
  /** Replaces the lease text for ZooKeeper locks, which have no lease. */
  withSession: text('held until the session ends', '会话在，锁就在'),
  noKeys: text('no data yet', '还没有数据'),
  ownerUnknown: text('unknown owner', '归属未知'),
  faultsOfRun: text('You can inject faults while a scene is running', '场景运行时才能注入故障'),
  judging: text('Recording. The verdict will appear when the scene ends.', '正在记录，场景结束后给出判定。'),
  outcomes: {
    holds: text('Passed', '通过'),
    violated: text('Failed', '失败'),
    unknown: text('Undecided', '未定'),
    aborted: text('Aborted', '已中止'),
  },
  expectedViolation: text('expected failure', '预期内的失败'),
  /** The remark shown when a scene fails regardless of the client implementation. */
  beyondCode: text('the algorithm cannot prevent this', '算法本身防不住'),
  luckyPass: text('passed by luck', '侥幸通过'),
  details: text('Details', '详情'),
  checkerReport: text('Checker', '检查结果'),
  referenceDesign: text('Design', '设计思路'),
  views: text('Views of the run', '本次运行的视图'),
  tabs: {
    sequence: text('Sequence', '时序图'),
    timeline: text('Timeline', '时间线'),
    commands: text('Commands', '命令'),
    compare: text('Compare', '对比'),
  },
  unexpectedViolation: text('this client should have passed', '这个客户端本该通过'),
  unexpectedHold: text('this client was expected to fail', '本实验预期这个客户端会失败'),
  /** Remarks shown with a verdict on the learner's code. */
  ownViolation: text('your code does not pass yet', '你的代码在这里还未通过'),
  ownHold: text('passed', '通过'),
  abortReasons: byName({
    'service-down': text(
      'The run was aborted because a server went down. This is not a bug in the client code.',
      '有服务中途宕机，不能归咎于客户端。',
    ),
    cancelled: text('You stopped the scene.', '你停止了场景。'),
    timeout: text('The scene timed out.', '场景没有在限定时间内结束。'),
    'client-error': text(
      'A client failed with an error before the run could be checked.',
      '客户端代码出错，未能判定。',
    ),
  }),
  stepToIt: text('Show on timeline', '跳到这一刻'),
  goTo: (place: string) => text(`Open ${place}`, `打开 ${place}`),
  facts: {
    from: text('start', '时刻'),
    took: text('duration', '耗时'),
    reply: text('response', '响应'),
    token: text('token', '令牌'),
    fence: text(
      'fencing token', // Chinese text uses the short term after a guide has introduced it.
      '令牌',
    ),
    lease: text('lease', '租期'),
    until: text('until', '直到'),
    owner: text('owner', '持有者'),
    value: text('value', '值'),
    cause: text('ended by', '结束原因'),
    by: text('by', '来自'),
    line: text('line', '代码行'),
    key: text('key', '键'),
    heldFor: text('duration', '时长'),
    beyond: text('past expiration', '超出租期'),
  },
  unknownOutcome: text('none (outcome unknown)', '无（结果未知）'),
  stillOpen: text('in progress', '尚未结束'),
  byScene: text('the scene', '场景'),
  byLearner: text('you', '你'),
  releasedFalse: text('no longer the owner', '已不是持有者'),
  operations: { acquire: text('acquire', '加锁'), release: text('release', '释放'), work: text('work', '工作') },
  /**
   * Verbs that describe the start and end of a lock operation. Each verb is placed between the client name and the key,
   * as in 'A requests lock:order-42'.
   */
  does: {
    acquire: { invoke: text('requests', '请求'), ok: text('acquired', '拿到了') },
    release: { invoke: text('starts releasing', '开始释放'), ok: text('finished releasing', '已释放') },
    work: { invoke: text('starts working on', '开始处理'), ok: text('finished working on', '处理完') },
  },
  /** The last line of a truncated list. */
  andMore: (n: number) => text(`and ${n} more`, `还有 ${n} 个`),
  speaksOf: (who: string, what: string) => text(`${who}: ${what}`, `${who}：${what}`),
};
