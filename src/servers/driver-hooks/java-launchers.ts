/** Recognizes the commands that start Java, so that other programs never wait for the Java agent to be built. */

import { programName } from './guard-channel.ts';

/** Returns whether the executable is Java itself, which accepts the agent as an argument. */
export function isJava(executable: string): boolean {
  return /^javaw?$/.test(programName(executable));
}

export const javaLaunchers: readonly string[] =
  'java javaw mvn mvnw mvnd gradle gradlew jbang kotlin groovy scala sbt'.split(' ');

/** Returns whether the executable is Java or a tool that starts it. */
export function startsJava(executable: string): boolean {
  return javaLaunchers.includes(programName(executable));
}

/** Returns whether a command may start Java, directly or through a wrapper such as `sh -c` or `cmd /c`. */
export function mentionsJava(command: readonly string[]): boolean {
  return command.flatMap((arg) => arg.split(/[\s;&|]+/)).some(startsJava);
}
