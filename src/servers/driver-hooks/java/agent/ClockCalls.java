package distributedlab.agent;

import java.util.regex.Pattern;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.Handle;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Puts a call to {@code Clock.systemUTC} before each read of a clock. That method has a {@link Hook}, which a native
 * method cannot have, and every class can see it. Only {@link ClassPatcher} may load this class.
 */
final class ClockCalls extends ClassVisitor implements Opcodes {
    private static final Pattern READ = Pattern.compile("java/(lang/System\\.(currentTimeMillis|nanoTime)"
        + "|time/\\w+\\.now|time/(Clock|InstantSource)\\.(instant|millis)|util/Calendar\\.getInstance"
        + "|util/(Date|GregorianCalendar)\\.<init>\\(\\)).*");

    ClockCalls(ClassVisitor next) {
        super(ASM9, next);
    }

    private static boolean isRead(String owner, String name, String descriptor) {
        return owner.startsWith("java/") && READ.matcher(owner + "." + name + descriptor).matches();
    }

    @Override
    public MethodVisitor visitMethod(int access, String method, String type, String generic, String[] thrown) {
        return new MethodVisitor(ASM9, super.visitMethod(access, method, type, generic, thrown)) {
            @Override
            public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
                if (isRead(owner, name, descriptor)) {
                    mv.visitMethodInsn(INVOKESTATIC, "java/time/Clock", "systemUTC", "()Ljava/time/Clock;", false);
                    mv.visitInsn(POP);
                }
                super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
            }

            @Override
            public void visitInvokeDynamicInsn(String name, String descriptor, Handle factory, Object... values) {
                for (Object value : values) {
                    Handle target = value instanceof Handle ? (Handle) value : factory;
                    if (isRead(target.getOwner(), target.getName(), target.getDesc())) {
                        throw new UnsupportedOperationException("A method reference has no call to mark.");
                    }
                }
                super.visitInvokeDynamicInsn(name, descriptor, factory, values);
            }

            @Override
            public void visitMaxs(int stack, int locals) {
                super.visitMaxs(stack + 1, locals);
            }
        };
    }
}
