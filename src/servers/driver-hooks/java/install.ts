/** Compiles the Java agent in ./agent with the user's JDK, and adds it to the options of a JVM. */

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { basename, delimiter, dirname, join, resolve } from 'node:path';
import { fetchJars } from '../../../common/platform/downloads/maven.ts';
import { findJava, findJdk } from '../../../common/platform/executables/find-java.ts';
import { driverHooksFolder } from '../../../common/platform/package-paths.ts';
import { runCommand } from '../../../common/platform/processes/run-command.ts';
import { maxStackFrames } from '../../../common/verdicts/call-stack.ts';
import { channelVariable, channelVersion, maxPoolWaits, maxRecordBytes, segmentBytes } from '../channel.ts';
import { gateVariable, guardFiles, guardVariable, programsVariable, refusalMs } from '../guard-channel.ts';
import { never, timersVariable } from '../timer-channel.ts';

const asm = {
  path: 'org/ow2/asm/asm/9.9/asm-9.9.jar',
  sha256: '03d99a74ad1ee5c71334ef67437f4ef4fe3488caa7c96d8645abc73c8e2017d4',
};
const agentJar = 'distributed-lab-agent.jar';
/** The Java version that the agent is compiled for. A JVM refuses to start with an agent that is newer than itself. */
const release = '8';

/** The constants that the agent shares with the TypeScript code. */
const settings = `package distributedlab.agent;

final class Settings {
    static final String CHANNEL_VARIABLE = "${channelVariable}";
    static final int CHANNEL_VERSION = ${channelVersion};
    static final String GUARD_VARIABLE = "${guardVariable}";
    static final String GATE_VARIABLE = "${gateVariable}";
    static final String AUTHORITY_FILE = "${guardFiles.authority}";
    static final String PROGRAMS_VARIABLE = "${programsVariable}";
    static final String TIMERS_VARIABLE = "${timersVariable}";
    static final long NEVER = ${never};
    static final int REFUSAL_MS = ${refusalMs};
    static final int SEGMENT_BYTES = ${segmentBytes};
    static final int MAX_RECORD_BYTES = ${maxRecordBytes};
    static final int MAX_POOL_WAITS = ${maxPoolWaits};
    static final int MAX_STACK_FRAMES = ${maxStackFrames};
    static final String ASM_JAR = "${basename(asm.path)}";
}
`;

type Sources = readonly (readonly [name: string, code: string])[];

async function readSources(): Promise<Sources> {
  const folder = join(driverHooksFolder, 'java', 'agent');
  const names = (await readdir(folder)).filter((name) => name.endsWith('.java')).sort();
  const files = names.map(async (name) => [name, await readFile(join(folder, name), 'utf8')] as const);
  return [...(await Promise.all(files)), ['Settings.java', settings]];
}

/** Each version of the sources has its own folder, so a JAR never changes while a JVM is using it. */
function jarOf(folder: string, sources: Sources): string {
  const digest = createHash('sha256').update(JSON.stringify(sources)).digest('hex');
  return resolve(folder, `java-agent-${digest.slice(0, 12)}`, agentJar);
}

/** Builds the agent in a temporary folder, which then becomes `home` in one step. */
async function build(sources: Sources, home: string, signal: AbortSignal): Promise<void> {
  const { path: java } = await findJdk('The Java agent', { fallback: 11 });
  await mkdir(dirname(home), { recursive: true });
  const staging = await mkdtemp(`${home}.new-`);
  const work = join(staging, 'work');
  const { JAVA_TOOL_OPTIONS: _, ...env } = process.env;
  const runTool = (tool: string, ...args: string[]): Promise<unknown> =>
    runCommand(java, ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-m', tool, ...args], {
      cwd: work,
      env,
      signal,
      windowsHide: true,
    });
  try {
    await fetchJars({ [asm.path]: asm.sha256 }, staging, signal);
    await mkdir(work);
    await Promise.all(sources.map(([name, code]) => writeFile(join(work, name), code)));
    await writeFile(join(work, 'manifest.txt'), 'Premain-Class: distributedlab.agent.Agent\n');
    const options = ['--release', release, '-proc:none', '-d', '.', '-cp', join('..', basename(asm.path))];
    await runTool('jdk.compiler/com.sun.tools.javac.Main', ...options, ...sources.map(([name]) => name));
    await runTool('jdk.jartool/sun.tools.jar.Main', 'c0fm', join('..', agentJar), 'manifest.txt', 'distributedlab');
    await rm(work, { recursive: true });
    await rename(staging, home);
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}

const probes = new Map<string, Promise<boolean>>();

/** Returns whether Java starts with the agent. A path with non-ASCII characters stops the JVM in some locales. */
function isLoadable(jar: string): boolean | Promise<boolean> {
  if (/^[ -~]*$/.test(jar)) return true;
  const probe =
    probes.get(jar) ??
    findJava()
      .then((java) => runCommand(java, [javaAgentOption(jar), '-version'], { timeout: 30_000, windowsHide: true }))
      .then(Boolean, () => false);
  probes.set(jar, probe);
  return probe;
}

/** Returns the path of the agent's JAR if {@link installJavaAgent} has already installed it in `folder`. */
export async function installedJavaAgent(folder: string): Promise<string | undefined> {
  const sources = await readSources().catch(() => undefined);
  const jar = sources && jarOf(folder, sources);
  return jar && existsSync(jar) && (await isLoadable(jar)) ? jar : undefined;
}

/**
 * Installs the agent in `folder` unless it is already there, and returns the path of its JAR. A JVM fails to start if
 * its agent is missing, so the JAR is never deleted: an open terminal may need it after the extension is upgraded.
 * Returns undefined if the agent cannot be built, for example without a JDK or network access, or if Java cannot load
 * it from `folder`.
 * @throws the signal's abort reason.
 */
export async function installJavaAgent(folder: string, signal: AbortSignal): Promise<string | undefined> {
  // The JVM ends the path of an agent at the first "=", and adds the path to a delimited list.
  if (['=', delimiter].some((character) => resolve(folder).includes(character))) return undefined;
  try {
    const sources = await readSources();
    const jar = jarOf(folder, sources);
    if (!existsSync(jar)) await build(sources, dirname(jar), signal);
    return (await isLoadable(jar)) ? jar : undefined;
  } catch {
    signal.throwIfAborted();
    // A concurrent installation may have finished first.
    return installedJavaAgent(folder);
  }
}

/** Returns the command-line argument that loads the agent. */
export function javaAgentOption(jar: string): string {
  return `-javaagent:${jar}`;
}

/**
 * Like {@link javaAgentOption}, for a program on the class path. `-javaagent` loads the same library, but also adds the
 * module `java.instrument`. Such a program already has that module, and adding one makes the JVM resolve all modules at
 * startup.
 */
export function classPathAgentOption(jar: string): string {
  return `-agentlib:instrument=${jar}`;
}

/** Adds the agent at the start of JAVA_TOOL_OPTIONS, because another agent may load the classes that it patches. */
export function withJavaAgent(javaToolOptions: string | undefined, jar: string): string {
  // The JVM supports no escape character here, but it joins adjacent quoted strings.
  const option = `"${javaAgentOption(jar).replaceAll('"', `"'"'"`)}"`;
  if (!javaToolOptions) return option;
  return javaToolOptions.includes(option) ? javaToolOptions : `${option} ${javaToolOptions}`;
}
