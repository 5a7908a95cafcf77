package distributedlab.agent;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32;

/** Stores patched classes next to the agent's JAR, so that ASM loads only when a driver version is first used. */
final class PatchCache {
    private static final URL AGENT = PatchCache.class.getProtectionDomain().getCodeSource().getLocation();
    private static volatile UnaryOperator<byte[]> patcher;

    private PatchCache() {
    }

    static byte[] patched(String name, byte[] original) throws Exception {
        File folder = new File(AGENT.toURI()).getParentFile();
        String key = name.substring(name.lastIndexOf('/') + 1) + "-" + original.length + "-" + checksum(original);
        File file = new File(folder, key + ".patched");
        byte[] patched = read(file);
        if (patched == null) {
            patched = patcher().apply(original);
            write(file, patched);
        }
        return patched;
    }

    /** Loads the patcher in a class loader without a parent, which isolates ASM from the program's own copy. */
    @SuppressWarnings("unchecked")
    static UnaryOperator<byte[]> patcher() throws Exception {
        if (patcher == null) {
            URL[] jars = {AGENT, new URL(AGENT, Settings.ASM_JAR)};
            Class<?> type = new URLClassLoader(jars, null).loadClass("distributedlab.agent.ClassPatcher");
            patcher = (UnaryOperator<byte[]>) type.getConstructor().newInstance();
        }
        return patcher;
    }

    private static int checksum(byte[] bytes) {
        CRC32 checksum = new CRC32();
        checksum.update(bytes, 0, bytes.length);
        return (int) checksum.getValue();
    }

    /** Returns null if the file is missing or damaged. A file holds a class, followed by the class's checksum. */
    private static byte[] read(File file) {
        if (file.length() <= Integer.BYTES) {
            return null;
        }
        try (RandomAccessFile input = new RandomAccessFile(file, "r")) {
            byte[] bytes = new byte[(int) input.length() - Integer.BYTES];
            input.readFully(bytes);
            return input.readInt() == checksum(bytes) ? bytes : null;
        } catch (IOException error) {
            return null;
        }
    }

    /** Concurrent writers write identical bytes, and a reader detects an incomplete file by its checksum. */
    private static void write(File file, byte[] bytes) {
        try (RandomAccessFile output = new RandomAccessFile(file, "rw")) {
            output.write(bytes);
            output.writeInt(checksum(bytes));
            output.setLength(output.getFilePointer());
        } catch (IOException ignored) {
            // The folder is read-only or full. The next program patches the class again.
        }
    }
}
