package distributedlab.agent;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Inserts the calls that {@link Hook} lists into a class file. The inserted code branches only at the start of a
 * method or after its end, so the existing stack map frames remain valid. Only {@link PatchCache} may load this class,
 * because ASM is not on the class path.
 */
public final class ClassPatcher implements UnaryOperator<byte[]>, Opcodes {
    /** The name of the method and the field that are added to each patched class. */
    private static final String BRIDGE = "distributedLab$hook";
    private static final String BRIDGE_TYPE =
        "(Ljava/lang/Object;Ljava/lang/Object;Ljava/lang/Object;I)Ljava/lang/Object;";
    private static final String FUNCTION = "java/util/function/Function";
    private static final String FUNCTION_TYPE = "L" + FUNCTION + ";";
    private static final int BRIDGE_VALUES = 3;
    private static final int MAJOR_VERSION_OFFSET = 7;
    private static final List<String> CALLBACK_METHODS =
        Arrays.asList("whenComplete", "handle", "thenCompose", "thenApply");

    @Override
    public byte[] apply(byte[] original) {
        // ASM rejects class file versions that are newer than itself. It copies the attributes that it does not know
        // and throws on unknown constants or instructions, so the version can safely be hidden from it.
        byte[] bytes = original.clone();
        bytes[MAJOR_VERSION_OFFSET] = (byte) Math.min(bytes[MAJOR_VERSION_OFFSET] & 0xff, V25);
        ClassReader reader = new ClassReader(bytes);
        ClassWriter writer = new ClassWriter(reader, 0);
        String name = reader.getClassName();
        reader.accept(hasHooks(name) ? new PatchedClass(writer, name) : new ClockCalls(writer), 0);
        byte[] patched = writer.toByteArray();
        patched[MAJOR_VERSION_OFFSET] = original[MAJOR_VERSION_OFFSET];
        return patched;
    }

    private static boolean hasHooks(String name) {
        for (Hook hook : Hook.values()) {
            if (hook.owners.contains(name)) {
                return true;
            }
        }
        return false;
    }

    /** Returns the local variable that holds a value of a hook, or -1 if the method has no such value. */
    private static int slotOf(String value, int access, String descriptor) {
        int slot = (access & ACC_STATIC) == 0 ? 1 : 0;
        if (value.equals(Hook.THIS)) {
            return slot - 1;
        }
        for (Type parameter : Type.getArgumentTypes(descriptor)) {
            String name = parameter.getSort() >= Type.ARRAY ? parameter.getInternalName() : "";
            if (value.startsWith("/") ? name.endsWith(value) : name.equals(value)) {
                return slot;
            }
            slot += parameter.getSize();
        }
        return -1;
    }

    private static final class PatchedClass extends ClassVisitor {
        private final String owner;
        /** The descriptors of the instance fields that hold objects, keyed by ".name". ASM visits fields first. */
        private final Map<String, String> fields = new HashMap<>();

        PatchedClass(ClassVisitor next, String owner) {
            super(ASM9, next);
            this.owner = owner;
        }

        @Override
        public FieldVisitor visitField(int access, String name, String descriptor, String generic, Object value) {
            if ((access & ACC_STATIC) == 0 && descriptor.startsWith("L")) {
                fields.put("." + name, descriptor);
            }
            return super.visitField(access, name, descriptor, generic, value);
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String descriptor, String generic, String[] thrown) {
            MethodVisitor visitor = super.visitMethod(access, name, descriptor, generic, thrown);
            for (Hook hook : Hook.values()) {
                if (!hook.owners.contains(owner) || hook.methods != null && !hook.methods.contains(name)) {
                    continue;
                }
                List<Integer> slots = new ArrayList<>();
                for (String value : hook.values) {
                    slots.add(slotOf(fields.containsKey(value) ? Hook.THIS : value, access, descriptor));
                }
                if (!slots.contains(-1) && (access & ACC_BRIDGE) == 0) {
                    visitor = new PatchedMethod(visitor, hook, slots, this, Type.getReturnType(descriptor));
                }
            }
            return visitor;
        }

        /**
         * Adds the method that the inserted code calls. It finds the dispatcher by reflection, because the class loader
         * of the patched class may not see the agent:
         *
         * <pre>
         * try {
         *     if (dispatcher == null) dispatcher = (Function) systemLoader.loadClass(...).newInstance();
         *     return dispatcher.apply(new Object[] {first, second, third, hook});
         * } catch (Throwable error) {
         *     return first;
         * }
         * </pre>
         */
        @Override
        public void visitEnd() {
            int access = ACC_PRIVATE | ACC_STATIC | ACC_SYNTHETIC;
            cv.visitField(access, BRIDGE, FUNCTION_TYPE, null, null).visitEnd();
            MethodVisitor code = cv.visitMethod(access, BRIDGE, BRIDGE_TYPE, null, null);
            Label start = new Label();
            Label found = new Label();
            Label failed = new Label();
            code.visitCode();
            code.visitTryCatchBlock(start, failed, failed, "java/lang/Throwable");
            code.visitLabel(start);
            code.visitFieldInsn(GETSTATIC, owner, BRIDGE, FUNCTION_TYPE);
            code.visitJumpInsn(IFNONNULL, found);
            String loader = "java/lang/ClassLoader";
            code.visitMethodInsn(INVOKESTATIC, loader, "getSystemClassLoader", "()Ljava/lang/ClassLoader;", false);
            code.visitLdcInsn(Dispatcher.class.getName());
            code.visitMethodInsn(INVOKEVIRTUAL, loader, "loadClass", "(Ljava/lang/String;)Ljava/lang/Class;", false);
            code.visitMethodInsn(INVOKEVIRTUAL, "java/lang/Class", "newInstance", "()Ljava/lang/Object;", false);
            code.visitTypeInsn(CHECKCAST, FUNCTION);
            code.visitFieldInsn(PUTSTATIC, owner, BRIDGE, FUNCTION_TYPE);

            code.visitLabel(found);
            code.visitFrame(F_SAME, 0, null, 0, null);
            code.visitFieldInsn(GETSTATIC, owner, BRIDGE, FUNCTION_TYPE);
            code.visitIntInsn(BIPUSH, BRIDGE_VALUES + 1);
            code.visitTypeInsn(ANEWARRAY, "java/lang/Object");
            for (int slot = 0; slot <= BRIDGE_VALUES; slot++) {
                code.visitInsn(DUP);
                code.visitIntInsn(BIPUSH, slot);
                code.visitVarInsn(slot < BRIDGE_VALUES ? ALOAD : ILOAD, slot);
                if (slot == BRIDGE_VALUES) {
                    code.visitMethodInsn(INVOKESTATIC, "java/lang/Integer", "valueOf", "(I)Ljava/lang/Integer;", false);
                }
                code.visitInsn(AASTORE);
            }
            code.visitMethodInsn(INVOKEINTERFACE, FUNCTION, "apply", "(Ljava/lang/Object;)Ljava/lang/Object;", true);
            code.visitInsn(ARETURN);

            code.visitLabel(failed);
            code.visitFrame(F_SAME1, 0, null, 1, new Object[] {"java/lang/Throwable"});
            code.visitVarInsn(ALOAD, 0);
            code.visitInsn(ARETURN);
            code.visitMaxs(5, BRIDGE_VALUES + 1);
            code.visitEnd();
            super.visitEnd();
        }
    }

    private static final class PatchedMethod extends MethodVisitor {
        private final Hook hook;
        private final List<Integer> slots;
        private final PatchedClass type;
        private final Type result;
        private final Label body = new Label();

        PatchedMethod(MethodVisitor next, Hook hook, List<Integer> slots, PatchedClass type, Type result) {
            super(ASM9, next);
            this.hook = hook;
            this.slots = slots;
            this.type = type;
            this.result = result;
        }

        @Override
        public void visitCode() {
            super.visitCode();
            if (hook.point == Hook.ENTRY || hook.point == Hook.AROUND) {
                callHook(0);
                mv.visitInsn(POP);
                mv.visitLabel(body);
            } else if (hook.point == Hook.GUARD) {
                callHook(0);
                leaveIfInstance("java/lang/Throwable", ATHROW);
                if (result.getSort() >= Type.ARRAY) {
                    leaveIfInstance(result.getInternalName(), ARETURN);
                }
                mv.visitInsn(POP);
            } else if (hook.point == Hook.DIVERT) {
                callHook(0);
                leaveIfInstance("java/lang/Throwable", ATHROW);
                mv.visitTypeInsn(CHECKCAST, hook.values[0]);
                mv.visitVarInsn(ASTORE, slots.get(0));
            }
        }

        /** Throws or returns the value on the operand stack if it has the given type. */
        private void leaveIfInstance(String type, int opcode) {
            Label otherwise = new Label();
            mv.visitInsn(DUP);
            mv.visitTypeInsn(INSTANCEOF, type);
            mv.visitJumpInsn(IFEQ, otherwise);
            mv.visitTypeInsn(CHECKCAST, type);
            mv.visitInsn(opcode);
            mv.visitLabel(otherwise);
            mv.visitFrame(F_SAME1, 0, null, 1, new Object[] {"java/lang/Object"});
        }

        @Override
        public void visitInsn(int opcode) {
            if (hook.point == Hook.EXIT && opcode == RETURN) {
                callHook(0);
                mv.visitInsn(POP);
            } else if (hook.point == Hook.RESULT && opcode == ARETURN) {
                callHook(1);
                mv.visitTypeInsn(CHECKCAST, result.getInternalName());
            } else if (hook.point == Hook.AROUND && opcode >= IRETURN && opcode <= RETURN) {
                leaveScope(opcode == ARETURN ? DUP : ACONST_NULL);
            }
            super.visitInsn(opcode);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            Type[] parameters = Type.getArgumentTypes(descriptor);
            String parameter = parameters.length == 1 ? parameters[0].getInternalName() : "";
            if (hook.point == Hook.CALLBACK && CALLBACK_METHODS.contains(name)
                && parameter.startsWith("java/util/function/")) {
                callHook(1);
                mv.visitTypeInsn(CHECKCAST, parameter);
            } else if (hook.point == Hook.CHANNEL_WRITE && owner.equals("java/nio/channels/SocketChannel")
                && name.equals("write") && parameter.equals("java/nio/ByteBuffer")) {
                mv.visitInsn(DUP2);
                callHook(2);
                mv.visitInsn(POP);
            }
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
        }

        @Override
        public void visitMaxs(int stack, int locals) {
            if (hook.point == Hook.AROUND) {
                // The handler is declared last, so that the method's own handlers take precedence.
                Label thrown = new Label();
                mv.visitTryCatchBlock(body, thrown, thrown, null);
                mv.visitLabel(thrown);
                mv.visitFrame(F_FULL, 0, null, 1, new Object[] {"java/lang/Throwable"});
                leaveScope(DUP);
                mv.visitInsn(ATHROW);
            }
            super.visitMaxs(stack + BRIDGE_VALUES + 2, locals);
        }

        /** Calls the bridge with the value that the opcode pushes, and the complement of the hook's ordinal. */
        private void leaveScope(int opcode) {
            mv.visitInsn(opcode);
            callBridge(1, ~hook.ordinal());
            mv.visitInsn(POP);
        }

        /** Calls the bridge with the top {@code onStack} values of the operand stack, followed by the hook's values. */
        private void callHook(int onStack) {
            for (int index = 0; index < slots.size(); index++) {
                String value = hook.values[index];
                mv.visitVarInsn(ALOAD, slots.get(index));
                if (type.fields.containsKey(value)) {
                    mv.visitFieldInsn(GETFIELD, type.owner, value.substring(1), type.fields.get(value));
                }
            }
            callBridge(onStack + slots.size(), hook.ordinal());
        }

        private void callBridge(int onStack, int number) {
            for (int count = onStack; count < BRIDGE_VALUES; count++) {
                mv.visitInsn(ACONST_NULL);
            }
            mv.visitIntInsn(BIPUSH, number);
            mv.visitMethodInsn(INVOKESTATIC, type.owner, BRIDGE, BRIDGE_TYPE, false);
        }
    }
}
