import * as v from 'valibot';
import { HumanError } from './errors.ts';
import { keyPatterns } from './inspector/controls.ts';
import { inspectedKinds } from './inspector/records.ts';
import { searchSeconds } from './search-result.ts';
import { allKinds, commonKinds, type ServerKind, serverKindInfo } from './server-kinds.ts';
import { text } from './text.ts';

export const runtimeChoice = v.picklist(['auto', 'containers', 'processes', 'external']);
export type RuntimeChoice = v.InferOutput<typeof runtimeChoice>;
export type RuntimeKind = Exclude<RuntimeChoice, 'auto'>;

const megabytes = v.pipe(v.number(), v.integer(), v.minValue(64));
const seconds = v.pipe(v.number(), v.minValue(1), v.maxValue(3600));

/** By kind of server, the official one where nothing is said. */
const images = Object.fromEntries(
  allKinds.map((kind) => [kind, v.optional(v.string(), serverKindInfo[kind].image)]),
) as Record<ServerKind, v.OptionalSchema<v.StringSchema<undefined>, string>>;

/** Everything a person can set, with its default. The keys are those of `distributedLab.*` in VS Code, nested at the dots. */
export const settings = v.object({
  /** In which language the editor's side speaks; `auto` is the editor's own. */
  language: v.optional(v.picklist(['auto', 'en', 'zh-cn']), 'auto'),
  runtime: v.optional(runtimeChoice, 'auto'),
  images: v.optional(v.object(images), {}),
  external: v.optional(
    v.object({
      /** redis://[user:password@]host:port */
      redis: v.optional(v.string(), ''),
      /** host:port */
      zookeeper: v.optional(v.string(), ''),
      /** postgres://user:password@host:port/database */
      postgres: v.optional(v.string(), ''),
    }),
    {},
  ),
  containers: v.optional(
    v.object({
      /** Memory limit of one container, MiB. */
      memory: v.optional(megabytes, 512),
      /** Process limit of one container. */
      processes: v.optional(v.pipe(v.number(), v.integer(), v.minValue(16)), 256),
      /** A pull that moves no byte for so many seconds is given up. */
      pullTimeout: v.optional(seconds, 30),
    }),
    {},
  ),
  /** Folder for history files, all kept; empty: the cache folder, the newest 100 kept. */
  historyFolder: v.optional(v.string(), ''),
  /** The Python interpreter or virtual environment for Python programs; empty: found automatically. */
  pythonPath: v.optional(v.string(), ''),
  sandbox: v.optional(
    v.object({
      /** The servers that the sandbox starts. */
      servers: v.optional(v.pipe(v.array(v.picklist(inspectedKinds)), v.minLength(1)), commonKinds),
    }),
    {},
  ),
  /** Corrects the Inspector's guess about which keys are locks. */
  inspector: v.optional(keyPatterns, {}),
  search: v.optional(
    v.object({
      /** How long a search for faults that break the learner's code takes, unless it is said. */
      seconds: v.optional(v.pipe(v.number(), v.minValue(1), v.maxValue(searchSeconds.most)), searchSeconds.usual),
    }),
    {},
  ),
});
export type Settings = v.InferOutput<typeof settings>;

/**
 * Checks raw settings and fills in the defaults.
 * @throws HumanError 'bad-setting', naming the setting, what it is and what it should be
 */
export function parseSettings(raw: unknown): Settings {
  const parsed = v.safeParse(settings, raw ?? {});
  if (parsed.success) return parsed.output;
  const issue = parsed.issues[0];
  const name = `distributedLab.${v.getDotPath(issue) ?? ''}`;
  throw new HumanError(
    'bad-setting',
    text(
      `The setting ${name} is ${issue.received}, expected ${issue.expected ?? issue.message}.`,
      `设置项 ${name} 的值是 ${issue.received}，应为 ${issue.expected ?? issue.message}。`,
    ),
    text('Correct it in the settings and try again.', '请改正设置后再试。'),
  );
}
