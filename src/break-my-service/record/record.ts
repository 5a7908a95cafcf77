/** Records the user's requests, and adds the scenarios for them to the service file. */
import { unlessAborted } from '../../common/platform/timeouts.ts';
import type { RecordingResult, RecordingState } from '../../common/protocol/app/recording.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Language, type Text, text } from '../../common/text/text.ts';
import { secondUserAdvice } from '../../common/verdicts/recording-text.ts';
import type { Deployment } from '../deploy/deployment.ts';
import type { Behavior } from '../run/behavior.ts';
import { saveProposals } from '../search/proposals/save.ts';
import { Draft } from '../setup/recording/draft.ts';
import { editJsonFile } from '../setup/service-file/edit.ts';
import { readApp } from '../setup/service-file/read.ts';
import { addSecrets, describeSecrets, readSecrets } from '../setup/service-file/secrets-file.ts';
import { Capture } from './capture.ts';
import { generate } from './generate.ts';
import { openRelay } from './relay.ts';
import { Trials } from './trials.ts';

export interface RecordOptions {
  /** The language of the scenarios' names. */
  readonly language: Language;
  /** Called when the service takes requests. The recording ends when it resolves. */
  use(url: string): Promise<void>;
  onChange(state: RecordingState): void;
}

/**
 * The deployment then has the scenarios of the changed file.
 * @param behavior knows the commands of the idle service
 * @throws HumanError 'nothing-recorded' if no request has changed data.
 */
export async function record(
  deployment: Deployment,
  behavior: Behavior,
  { language, use, onChange }: RecordOptions,
): Promise<RecordingResult> {
  const { sandbox, config } = deployment;
  const { app, signal, progress } = sandbox;
  const capture = new Capture(sandbox);
  const state = await deployment.withCleanState(async () => {
    const current = (): RecordingState => ({ url: relay.url, ...capture.state });
    const relay = await openRelay(deployment, behavior, (relayed) => capture.add(relayed) && onChange(current()));
    onChange(current());
    await unlessAborted(signal, use(relay.url)).finally(relay.close);
    return current();
  });
  if (state.writeEndpoints === 0) throw nothingRecorded(state);

  // The user may have edited the file in the meantime.
  const draft = new Draft(await readApp(app.root, app.path), capture.recording);
  const outcome = config.outcome || draft.hasOwnScenarios ? undefined : capture.outcome;
  config.outcome ??= outcome;
  const routine = draft.hasOwnScenarios ? [] : capture.routineTables();
  const ignore = routine.length > 0 ? [...config.ignore, ...routine] : undefined;
  if (ignore) Object.assign(config, { ignore });
  const trials = new Trials(deployment, behavior, capture, draft);
  // A cancellation must not cost the user the scenarios so far.
  const generated = await generate({ capture, trials, draft, language, progress })
    .catch((error: unknown) => (signal.aborted ? undefined : Promise.reject(error)))
    .finally(() => trials.close());
  const { untested = [], notes = [] } = generated ?? {};
  const { edits, added, secrets } = draft.finish({ outcome, ignore });
  if (ignore) notes.push(ignored(routine));
  const stored = await readSecrets(app.path);
  await addSecrets(app.path, new Map([...secrets].filter(([name]) => !stored.has(name))));
  if (edits.length > 0) await editJsonFile(app.path, edits);
  signal.throwIfAborted();
  notes.push(...(await saveProposals(sandbox)));
  const saved = await readApp(app.root, app.path);
  Object.assign(app, { json: saved.json });
  Object.assign(config, { scenarios: saved.config.scenarios, written: saved.config.written });
  const advice = secondUserAdvice(state);
  return {
    added,
    untested,
    notes: [...notes, ...(advice ? [advice] : []), ...(secrets.size > 0 ? [describeSecrets(secrets)] : [])],
  };
}

const ignored = (tables: readonly string[]): Text =>
  text(
    `Most endpoints make the same write to ${tables.join(', ')}, so "ignore" now lists that. To test it too, remove it there.`,
    `大多数接口都会对 ${tables.join('、')} 做同样的写入，因此已把它列入 "ignore"。如需一并测试，请从中删除。`,
  );

function nothingRecorded({ requests }: RecordingState): HumanError {
  const count = requests.at(-1)?.number ?? 0;
  return new HumanError(
    'nothing-recorded',
    count === 0
      ? text('The recording received no request that used the sandbox.', '录制期间没有收到任何用到沙箱的请求。')
      : text(
          `None of the ${count} recorded requests succeeded in changing data.`,
          `录制到的 ${count} 个请求都没有成功改动数据。`,
        ),
    text(
      'Record again, and send your requests to the address that the recording shows. The sandbox starts with only the data in "prepare", so register or log in first.',
      '请重新录制，并把请求发往录制给出的地址。沙箱中最初只有 "prepare" 准备的数据，因此请先注册或登录。',
    ),
  );
}
