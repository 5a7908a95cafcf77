package distributedlab.agent;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Accesses driver objects by reflection, because the agent's class loader may not see the driver's classes. */
final class Members extends ClassValue<Map<String, AccessibleObject>> {
    private static final Members CACHE = new Members();

    @Override
    protected Map<String, AccessibleObject> computeValue(Class<?> type) {
        return new ConcurrentHashMap<>();
    }

    /** Calls a public method that has no parameters. */
    static Object call(Object target, String name) throws ReflectiveOperationException {
        Method method = (Method) CACHE.get(target.getClass()).get(name);
        if (method == null) {
            method = remember(target, name, target.getClass().getMethod(name));
        }
        return method.invoke(target);
    }

    /** Reads a field that the target's own class declares. */
    static Object read(Object target, String name) throws ReflectiveOperationException {
        Field field = (Field) CACHE.get(target.getClass()).get(name);
        if (field == null) {
            field = remember(target, name, target.getClass().getDeclaredField(name));
        }
        return field.get(target);
    }

    private static <T extends AccessibleObject> T remember(Object target, String name, T member) {
        member.setAccessible(true);
        CACHE.get(target.getClass()).put(name, member);
        return member;
    }
}
