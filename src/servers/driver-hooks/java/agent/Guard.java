package distributedlab.agent;

import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.NetworkChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Applies the rules that guard-channel.ts describes. */
final class Guard {
    static final String FOLDER = System.getenv(Settings.GUARD_VARIABLE);
    /** Null if there is a fence. */
    static final String PROGRAMS = System.getenv(Settings.PROGRAMS_VARIABLE);
    private static final String GATE = System.getenv(Settings.GATE_VARIABLE);
    private static final byte[] LOOPBACK = {127, 0, 0, 1};
    /** The latest caller of each address that a client will connect to on another thread. */
    private static final Map<String, Origin> CALLERS = Collections.synchronizedMap(new HashMap<String, Origin>());

    private Guard() {
    }

    /** Returns an exception to throw, a result to return, or anything else to let the patched method run. */
    static Object dispatch(Hook hook, Object first, Object second) throws Exception {
        switch (hook) {
            case LOOKUP:
                return mayLookUp((String) first) ? null : new InetAddress[] {placeholderOf((String) first)};
            case NETTY_LOOKUP:
                return InetAddress.getByName((String) first);
            case NETTY_LOOKUP_ALL:
                return Arrays.asList(InetAddress.getAllByName((String) first));
            case JDK_REQUESTED:
                return expect((URI) Class.forName("java.net.http.HttpRequest").getMethod("uri").invoke(first));
            case WEB_CLIENT_REQUESTED:
                return expect((URI) first);
            case LETTUCE_REQUESTED:
                return expect((String) Members.call(first, "getHost"), (Integer) Members.call(first, "getPort"));
            case SERVER_BOUND:
                allow(((ServerSocket) first).getLocalSocketAddress());
                return first;
            case SERVER_CHANNEL_BOUND:
            case ASYNC_SERVER_BOUND:
                allow(((NetworkChannel) first).getLocalAddress());
                return first;
            case PACKET_SEND:
                DatagramPacket packet = (DatagramPacket) second;
                SocketAddress peer = ((DatagramSocket) first).getRemoteSocketAddress();
                return checkDatagram(peer == null ? packet.getSocketAddress() : peer);
            case DATAGRAM_SEND:
                return checkDatagram((SocketAddress) first);
            case DATAGRAM_WRITE:
                return checkDatagram(((DatagramChannel) first).getRemoteAddress());
            case PROCESS_START:
                return checkProgram(((ProcessBuilder) first).command().get(0));
            case TRUSTED:
                return GATE == null ? first : withAuthority((Set<?>) first);
            default:
                return connect((SocketAddress) first, second);
        }
    }

    private static Set<Object> withAuthority(Set<?> trusted) throws IOException, CertificateException {
        Set<Object> all = new HashSet<>(trusted);
        try (InputStream file = new FileInputStream(new File(FOLDER, Settings.AUTHORITY_FILE))) {
            all.add(CertificateFactory.getInstance("X.509").generateCertificate(file));
        }
        return all;
    }

    private static InetAddress placeholderOf(String name) throws IOException {
        List<String> rules = rules();
        String host = hostOf(rules, name);
        InetAddress address =
            InetAddress.getByAddress(name, ByteBuffer.allocate(4).putInt(host.hashCode()).put(0, (byte) 240).array());
        String rule = "placeholder " + address.getHostAddress() + " " + host;
        if (!rules.contains(rule)) {
            append("rules", rule);
        }
        return address;
    }

    /** Returns the address to connect to, or an exception. */
    private static Object connect(SocketAddress address, Object socket) {
        List<String> rules = rules();
        String[] names = namesOf(rules, address);
        if (applies(rules, "allow ", names)) {
            return address;
        }
        try {
            if (GATE != null && address instanceof InetSocketAddress && !applies(rules, "refuse ", names)) {
                // TLS checks the certificate against the name in the address.
                InetAddress host = InetAddress.getByAddress(((InetSocketAddress) address).getHostString(), LOOPBACK);
                record("connection", names[0], ",\"link\":\"" + GATE + ":" + bind(socket, host) + "\"");
                return new InetSocketAddress(host, Integer.parseInt(GATE));
            }
        } catch (IOException | RuntimeException closed) {
            // The connection is refused.
        }
        return new ConnectException(refuse("connection", names[0], true));
    }

    /** Returns the local port of a Socket or a channel, which is bound if necessary. */
    private static int bind(Object socket, InetAddress host) throws IOException {
        if (socket instanceof Socket) {
            if (!((Socket) socket).isBound()) {
                ((Socket) socket).bind(new InetSocketAddress(host, 0));
            }
            return ((Socket) socket).getLocalPort();
        }
        NetworkChannel channel = (NetworkChannel) socket;
        if (channel.getLocalAddress() == null) {
            channel.bind(new InetSocketAddress(host, 0));
        }
        return ((InetSocketAddress) channel.getLocalAddress()).getPort();
    }

    private static Object expect(URI uri) {
        return expect(uri.getHost(), uri.getPort() > 0 ? uri.getPort() : "https".equals(uri.getScheme()) ? 443 : 80);
    }

    private static Object expect(String host, int port) {
        List<String> rules = rules();
        String address = hostOf(rules, host) + ":" + port;
        return rules.contains("allow " + address) ? null : CALLERS.put(address, Origin.capture(Budget.REQUEST));
    }

    private static boolean mayLookUp(String name) {
        List<String> rules = rules();
        String host = hostOf(rules, name);
        boolean isAllowed = host.equals("localhost") || host.matches("[\\d.]*|.*:.*");
        for (String rule : rules) {
            isAllowed |= (rule + ":").startsWith("allow " + host + ":");
        }
        return isAllowed;
    }

    private static void allow(SocketAddress address) {
        append("rules", "allow " + namesOf(rules(), address)[0]);
    }

    private static IOException checkDatagram(SocketAddress address) {
        List<String> rules = rules();
        String[] names = namesOf(rules, address);
        return applies(rules, "allow ", names) ? null : new ConnectException(refuse("connection", names[0], false));
    }

    private static boolean applies(List<String> rules, String kind, String[] names) {
        for (String name : names) {
            if (rules.contains(kind + name)) {
                return true;
            }
        }
        return false;
    }

    private static IOException checkProgram(String executable) {
        String name = new File(executable).getName().toLowerCase(Locale.ROOT).replaceAll("\\.(exe|cmd|bat)$", "");
        boolean isAllowed = PROGRAMS == null || Arrays.asList(PROGRAMS.split("/")).contains(name);
        return isAllowed ? null : new IOException(refuse("program", name, true));
    }

    /** Returns the ways in which a rule can name an address. The first is the one that the program used. */
    private static String[] namesOf(List<String> rules, SocketAddress address) {
        if (!(address instanceof InetSocketAddress)) {
            return new String[] {new File(address.toString()).getAbsolutePath()};
        }
        InetSocketAddress remote = (InetSocketAddress) address;
        String name = hostOf(rules, remote.getHostString());
        String number = remote.isUnresolved() ? name : hostOf(rules, remote.getAddress().getHostAddress());
        String port = ":" + remote.getPort();
        return new String[] {name + port, name, number + port, number, "*" + port};
    }

    private static String hostOf(List<String> rules, String written) {
        String name = written == null ? "" : written.toLowerCase(Locale.ROOT).replaceAll("%.*|\\.$", "");
        for (String rule : rules) {
            name = rule.startsWith("placeholder " + name + " ") ? rule.substring(rule.lastIndexOf(' ') + 1) : name;
        }
        // Java does not shorten IPv6 addresses.
        return rules.contains("local " + name) || name.matches("(0:){7}[01]") ? "localhost" : name;
    }

    private static void record(String kind, String target, String fields) {
        StringBuilder json = new StringBuilder("{\"kind\":\"" + kind + "\",\"target\":\"");
        OriginWriter.appendEscaped(json, target);
        Origin own = Origin.capture(Budget.REQUEST);
        Origin origin = own == null || own.line == 0 ? CALLERS.get(target) : own;
        if (origin != null && !origin.file.equals(SourceFiles.UNKNOWN)) {
            OriginWriter.appendEscaped(json.append("\",\"line\":" + origin.line + ",\"file\":\""), origin.file);
        }
        append("blocked", json + "\",\"at\":" + System.currentTimeMillis() + fields + "}");
    }

    private static String refuse(String kind, String target, boolean waits) {
        record(kind, target, "");
        try {
            Thread.sleep(waits ? Settings.REFUSAL_MS : 0);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return "Distributed Lab blocked " + target + ", which is outside the sandbox";
    }

    /** Without the file, nothing is allowed. */
    private static List<String> rules() {
        try {
            return Files.readAllLines(new File(FOLDER, "rules").toPath());
        } catch (IOException ended) {
            return Collections.emptyList();
        }
    }

    private static void append(String name, String line) {
        try (OutputStream file = new FileOutputStream(new File(FOLDER, name), true)) {
            file.write((line + "\n").getBytes(StandardCharsets.UTF_8));
        } catch (IOException ignored) {
            // The session has ended, and its folder is gone.
        }
    }
}
