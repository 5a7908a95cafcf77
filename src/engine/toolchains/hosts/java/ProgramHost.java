package distributedlab;

import java.io.BufferedReader;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Timer;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Pattern;

/**
 * Runs an exercise once for each run of a search, with new copies of its classes. The libraries stay loaded. The JVM
 * exits unless every thread of a run ends with it.
 * src/engine/clients/programs/program-launcher.ts defines the protocol.
 *
 * <p>Arguments: the folder of the exercise's classes, its main class and the marker of control lines.
 */
public final class ProgramHost {
    /** The names of threads that the JDK and the drivers keep for themselves. They never run the exercise's code. */
    private static final Pattern HOUSEKEEPING =
        Pattern.compile("Keep-Alive-(Timer|SocketCleaner)|Cleaner-\\d+|mysql-cj-abandoned-connection-cleanup");
    /** The time that a run's threads get to end, in nanoseconds. */
    private static final long STOP_TIME = 250_000_000;
    private static final List<Thread> OWN_THREADS = allThreads();

    private ProgramHost() { }

    public static void main(String[] args) throws IOException, ReflectiveOperationException {
        String marker = args[2];
        Map<String, String> environment = writableEnvironment();
        Map<String, String> initial = new HashMap<>(environment);
        // ISO 8859-1 preserves the bytes of the program's input.
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.ISO_8859_1));
        Run run = null;
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (!line.startsWith(marker)) {
                run.input.add(line);
            } else if (line.equals(marker + " stop")) {
                if (!run.end()) {
                    break;
                }
                System.out.println(marker + " ended");
                System.err.println(marker + " ended");
            } else {
                environment.clear();
                environment.putAll(initial);
                String[] fields = line.split(" ");
                for (int i = 2; i < fields.length; i++) {
                    String variable = new String(Base64.getDecoder().decode(fields[i]), StandardCharsets.UTF_8);
                    int equals = variable.indexOf('=');
                    environment.put(variable.substring(0, equals), variable.substring(equals + 1));
                }
                System.out.println(marker + " started");
                run = new Run(new ExerciseLoader(args[0]), args[1]);
                run.start();
            }
        }
        Runtime.getRuntime().halt(0);
    }

    /** Returns the map behind System.getenv. */
    @SuppressWarnings("unchecked")
    private static Map<String, String> writableEnvironment() throws ReflectiveOperationException {
        Field wrapped = System.getenv().getClass().getDeclaredField("m");
        wrapped.setAccessible(true);
        return (Map<String, String>) wrapped.get(System.getenv());
    }

    private static List<Thread> allThreads() {
        ThreadGroup root = Thread.currentThread().getThreadGroup().getParent();
        Thread[] threads = new Thread[2 * root.activeCount() + 16];
        return Arrays.asList(threads).subList(0, root.enumerate(threads));
    }

    /** Returns the other threads that the current run has started. */
    private static List<Thread> runThreads() {
        List<Thread> found = new ArrayList<>();
        for (Thread thread : allThreads()) {
            boolean isShared = OWN_THREADS.contains(thread) || HOUSEKEEPING.matcher(thread.getName()).matches();
            if (thread != Thread.currentThread() && !isShared) {
                found.add(thread);
            }
        }
        return found;
    }

    /** The main thread of one run. */
    private static final class Run extends Thread {
        final Input input = new Input();
        private final String mainClass;
        private final ClassLoader loader;

        Run(ClassLoader loader, String mainClass) {
            super("main");
            this.loader = loader;
            this.mainClass = mainClass;
            setContextClassLoader(loader);
            System.setIn(input);
        }

        /** Like a JVM, exits after the main method and all other non-daemon threads have ended. */
        @Override
        public void run() {
            int exitCode = 0;
            try {
                Method main = loader.loadClass(mainClass).getDeclaredMethod("main", String[].class);
                main.setAccessible(true);
                main.invoke(null, (Object) new String[0]);
            } catch (ReflectiveOperationException | LinkageError error) {
                exitCode = 1;
                if (!input.isStopped) {
                    (error instanceof InvocationTargetException ? error.getCause() : error).printStackTrace();
                }
            }
            while (!input.isStopped) {
                Thread other = runThreads().stream().filter(thread -> !thread.isDaemon()).findAny().orElse(null);
                if (other == null && !input.isStopped) {
                    System.exit(exitCode);
                }
                awaitEnd(other, 0);
            }
        }

        /** Returns whether all of the run's threads have ended. Every timer has a thread. */
        boolean end() {
            input.isStopped = true;
            long deadline = System.nanoTime() + STOP_TIME;
            runThreads().forEach(Thread::interrupt);
            closeStaticFields();
            for (List<Thread> left = runThreads(); !left.isEmpty(); left = runThreads()) {
                if (System.nanoTime() > deadline) {
                    return false;
                }
                left.forEach(Thread::interrupt);
                awaitEnd(left.get(0), 10);
            }
            return true;
        }

        /** Pools and executors ignore interrupts, so their threads end only if they are closed. */
        private void closeStaticFields() {
            try {
                for (Field field : loader.loadClass(mainClass).getDeclaredFields()) {
                    field.setAccessible(true);
                    Object value = Modifier.isStatic(field.getModifiers()) ? field.get(null) : null;
                    if (value instanceof ExecutorService) {
                        ((ExecutorService) value).shutdownNow();
                    } else if (value instanceof Timer) {
                        ((Timer) value).cancel();
                    } else if (value instanceof AutoCloseable) {
                        ((AutoCloseable) value).close();
                    }
                }
            } catch (Exception | LinkageError ignored) {
                // Any thread that remains ends the JVM.
            }
        }

        private static void awaitEnd(Thread thread, long ms) {
            try {
                if (thread != null) {
                    thread.join(ms);
                }
            } catch (InterruptedException ignored) {
                // The caller checks whether the run has ended.
            }
        }
    }

    /** A run's standard input. It never ends, because a program exits at the end of its input. */
    private static final class Input extends InputStream {
        private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
        private ByteBuffer unread = ByteBuffer.allocate(0);
        private volatile boolean isStopped;

        void add(String line) {
            lines.add(line + "\n");
        }

        @Override
        public int read() {
            byte[] one = new byte[1];
            read(one, 0, 1);
            return one[0] & 0xff;
        }

        @Override
        public synchronized int read(byte[] bytes, int offset, int length) {
            boolean wasInterrupted = false;
            while (!unread.hasRemaining()) {
                if (isStopped) {
                    throw new Error("The run has ended.");
                }
                try {
                    unread = ByteBuffer.wrap(lines.take().getBytes(StandardCharsets.ISO_8859_1));
                } catch (InterruptedException interrupted) {
                    // Reading from a pipe ignores an interrupt, and leaves it pending.
                    wasInterrupted = true;
                }
            }
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
            int count = Math.min(length, unread.remaining());
            unread.get(bytes, offset, count);
            return count;
        }
    }

    /** Defines the classes in the build folder itself, so that their static fields belong to one run. */
    private static final class ExerciseLoader extends ClassLoader {
        private final String folder;

        ExerciseLoader(String folder) {
            this.folder = folder;
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            File file = new File(folder, name.replace('.', '/') + ".class");
            if (findLoadedClass(name) != null || !file.isFile()) {
                return super.loadClass(name, resolve);
            }
            try (InputStream input = new FileInputStream(file)) {
                byte[] code = input.readAllBytes();
                return defineClass(name, code, 0, code.length);
            } catch (IOException error) {
                throw new ClassNotFoundException(name, error);
            }
        }
    }
}
