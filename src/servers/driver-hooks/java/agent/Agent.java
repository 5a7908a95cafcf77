package distributedlab.agent;

import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.security.ProtectionDomain;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The entry point of the Java agent, which reports the source line of each command that a driver sends.
 *
 * <p>The agent runs during the startup of every client in a fault search. Its code therefore avoids lambdas, streams
 * and regular expressions, which are slow on first use.
 */
public final class Agent implements ClassFileTransformer {
    static final boolean RECORDS_ORIGINS = System.getenv(Settings.CHANNEL_VARIABLE) != null;
    private static boolean started;

    /** The internal names of the classes to patch. */
    private final Set<String> targets = new LinkedHashSet<>();
    private final boolean tracksClasses;

    private Agent(boolean tracksClasses) {
        this.tracksClasses = tracksClasses;
        for (Hook hook : Hook.values()) {
            // A lab program loads every target at startup, and makes its calls with HttpURLConnection.
            if (hook.isForGuard() ? Guard.FOLDER != null : tracksClasses || !hook.isForHttp()) {
                targets.addAll(hook.owners);
            }
        }
    }

    public static void premain(String options, Instrumentation instrumentation) {
        try {
            // The agent can be named twice, for example on the command line and in JAVA_TOOL_OPTIONS.
            if (started || !RECORDS_ORIGINS && Guard.FOLDER == null) {
                return;
            }
            started = true;
            if (Guard.PROGRAMS != null) {
                // Only a fence sees the connections of Netty's native transport.
                System.setProperty("io.netty.transport.noNative", "true");
                System.setProperty("io.grpc.netty.shaded.io.netty.transport.noNative", "true");
            }
            boolean isLabProgram = SourceFiles.readList();
            Agent agent = new Agent(!isLabProgram);
            instrumentation.addTransformer(agent);
            if (RECORDS_ORIGINS && Timers.PORT != null) {
                new Timers(instrumentation).start();
            }
            if (isLabProgram) {
                // A transformer slows down the loading of every class, especially from a class data sharing archive.
                // All drivers of a lab program are on the class path, so they can be patched now.
                agent.loadTargets();
                instrumentation.removeTransformer(agent);
            }
        } catch (Throwable ignored) {
            // An exception from premain would stop the JVM. The program runs without source lines instead.
        }
    }

    private void loadTargets() {
        for (String name : targets) {
            try {
                Class.forName(name.replace('/', '.'), false, ClassLoader.getSystemClassLoader());
            } catch (ClassNotFoundException | LinkageError ignored) {
                // The program does not use this driver.
            }
        }
    }

    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] bytes) {
        try {
            if (targets.contains(name)) {
                return PatchCache.patched(name, bytes);
            }
            if (tracksClasses && loader != null && name != null && domain != null) {
                SourceFiles.classLoaded(name, domain.getCodeSource());
                return Timers.PORT == null ? null : ClockReads.patched(name, bytes);
            }
        } catch (Throwable ignored) {
            // The class is loaded unchanged.
        }
        return null;
    }
}
