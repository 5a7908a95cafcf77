/** Command-line options for compiling and running Java clients. All of them are valid on JDK 11 and later. */

/** Makes a JVM write UTF-8 in any locale. A pipe follows `file` until JDK 17, `sun.*` in JDK 18 and the others later. */
export const utf8Options: readonly string[] = ['file', 'sun.stdout', 'sun.stderr', 'stdout', 'stderr'].map(
  (name) => `-D${name}.encoding=UTF-8`,
);

/** Options for a JVM that must start quickly and whose standard output carries a protocol. */
export const quickStartOptions: readonly string[] = [
  '-XX:TieredStopAtLevel=1',
  '-XX:+UseSerialGC',
  '-XX:-UsePerfData',
  // By default, the JVM prints its warnings, such as one about a stale archive, on standard output.
  '-Xlog:disable',
  '-XX:+DisplayVMOutputToStderr',
  ...utf8Options,
];

/** Options for a client program. */
export const programOptions: readonly string[] = [
  ...quickStartOptions,
  // A client runs for a few seconds, so compiling methods that are busy only during startup wastes CPU time.
  '-XX:CompileThresholdScaling=5',
  '-Xmx128m',
];

/** Options for a JVM that runs javac. Messages are in English, because they are parsed. */
export const compilerJvmOptions: readonly string[] = [...quickStartOptions, '-Duser.language=en'];

/** The arguments that make `java` run javac. */
export const javacArguments: readonly string[] = [...compilerJvmOptions, '-m', 'jdk.compiler/com.sun.tools.javac.Main'];

/** Options for javac. Inline string concatenation avoids generating classes at run time for each `+` expression. */
export const compilerOptions: readonly string[] = ['-encoding', 'UTF-8', '-proc:none', '-XDstringConcat=inline'];
