package distributedlab.agent;

import java.io.File;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The modules of a Maven or Gradle project. Their JARs are the user's code, although they are loaded as libraries. */
final class ProjectModules {
    private static final int MAX_PARENTS = 6;
    private static final int MAX_FOLDERS = 1000;
    private static final String[] ROOT_FILES = {"pom.xml", "settings.gradle", "settings.gradle.kts"};
    private static final List<String> SKIPPED = Arrays.asList("src", "target", "build", "node_modules");
    private static final Map<File, ProjectModules> PROJECTS = new HashMap<>();

    /** Keyed by artifact name. */
    private final Map<String, List<File>> modules = new HashMap<>();

    private ProjectModules(File root) {
        List<File> folders = new ArrayList<>();
        if (root != null) {
            folders.add(root);
        }
        for (int index = 0; index < Math.min(folders.size(), MAX_FOLDERS); index++) {
            File folder = folders.get(index);
            if (new File(folder, "src/main/java").isDirectory()) {
                add(folder.getName(), folder);
                for (File jar : jarsOf(folder)) {
                    add(artifactOf(jar.getName()), folder);
                }
            }
            for (File child : childrenOf(folder)) {
                if (!child.getName().startsWith(".") && !SKIPPED.contains(child.getName()) && child.isDirectory()) {
                    folders.add(child);
                }
            }
        }
    }

    static synchronized ProjectModules around(File folder) {
        if (!PROJECTS.containsKey(folder)) {
            PROJECTS.put(folder, new ProjectModules(rootOf(folder)));
        }
        return PROJECTS.get(folder);
    }

    /** Returns the folders of the modules that may have built a JAR. */
    List<File> building(String jarName) {
        return modules.getOrDefault(artifactOf(jarName), new ArrayList<File>());
    }

    /** Returns when a module was last packaged, or the largest value if it has no JAR. */
    static long builtAt(File module) {
        long latest = 0;
        for (File jar : jarsOf(module)) {
            latest = Math.max(latest, jar.lastModified());
        }
        return latest == 0 ? Long.MAX_VALUE : latest;
    }

    private void add(String artifact, File module) {
        modules.putIfAbsent(artifact, new ArrayList<File>());
        if (!modules.get(artifact).contains(module)) {
            modules.get(artifact).add(module);
        }
    }

    /** Returns the outermost folder with a build file in the same repository, or null. */
    private static File rootOf(File start) {
        File root = null;
        File folder = start;
        for (int level = 0; folder != null && level <= MAX_PARENTS; level++) {
            for (String name : ROOT_FILES) {
                if (new File(folder, name).isFile()) {
                    root = folder;
                }
            }
            folder = new File(folder, ".git").isDirectory() ? null : folder.getParentFile();
        }
        return root;
    }

    private static String artifactOf(String jarName) {
        return jarName.replaceFirst("(-\\d.*)?\\.jar$", "");
    }

    private static List<File> jarsOf(File module) {
        List<File> jars = new ArrayList<>();
        for (String output : new String[] {"target", "build/libs"}) {
            for (File file : childrenOf(new File(module, output))) {
                if (file.getName().endsWith(".jar")) {
                    jars.add(file);
                }
            }
        }
        return jars;
    }

    private static File[] childrenOf(File folder) {
        File[] children = folder.listFiles();
        return children == null ? new File[0] : children;
    }
}
