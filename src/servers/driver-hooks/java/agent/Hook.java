package distributedlab.agent;

import java.util.Arrays;
import java.util.List;

/**
 * The places at which the agent inserts a call to {@link Dispatcher}. Methods are matched by name and by the types of
 * the parameters that the hook needs, so that one entry covers many driver versions. If a version has no matching
 * method, its commands have no source lines.
 */
enum Hook {
    SOCKET_STREAM("java/net/Socket", Hook.RESULT, "getOutputStream", Hook.THIS),

    JEDIS_STREAM("redis/clients/jedis/util/RedisOutputStream", Hook.EXIT, "<init>", Hook.THIS, "java/io/OutputStream"),
    JEDIS_COMMAND("redis/clients/jedis/Protocol", Hook.ENTRY, "sendCommand",
        "redis/clients/jedis/util/RedisOutputStream", "redis/clients/jedis/CommandArguments"),
    JEDIS_3_COMMAND("redis/clients/jedis/Protocol", Hook.ENTRY, "sendCommand",
        "redis/clients/jedis/util/RedisOutputStream", "[B"),

    LETTUCE_CREATED("io/lettuce/core/protocol/Command", Hook.EXIT, "<init>",
        Hook.THIS, "io/lettuce/core/protocol/ProtocolKeyword", "io/lettuce/core/protocol/CommandArgs"),
    LETTUCE_UNWRAPPED("io/lettuce/core/protocol/Command", Hook.ENTRY, "encode", Hook.THIS),
    LETTUCE_ENCODING("io/lettuce/core/protocol/CommandEncoder", Hook.ENTRY, "encode",
        Hook.CONTEXT, Hook.BUFFER, "io/lettuce/core/protocol/RedisCommand"),
    LETTUCE_ENCODED("io/lettuce/core/protocol/CommandEncoder", Hook.EXIT, "encode",
        Hook.CONTEXT, Hook.BUFFER, "io/lettuce/core/protocol/RedisCommand"),

    REDISSON_CREATED("org/redisson/command/RedisExecutor", Hook.EXIT, "<init>",
        "[Ljava/lang/Object;", "org/redisson/client/protocol/RedisCommand"),
    REDISSON_CALLBACK("org/redisson/command/CommandAsyncService", Hook.CALLBACK, null),
    REDISSON_ENCODING("org/redisson/client/handler/CommandEncoder", Hook.ENTRY, "encode",
        Hook.CONTEXT, Hook.BUFFER, "org/redisson/client/protocol/CommandData"),
    REDISSON_ENCODED("org/redisson/client/handler/CommandEncoder", Hook.EXIT, "encode",
        Hook.CONTEXT, Hook.BUFFER, "org/redisson/client/protocol/CommandData"),

    ZOOKEEPER_CREATED("org/apache/zookeeper/ClientCnxn$Packet", Hook.EXIT, "<init>", Hook.THIS),
    ZOOKEEPER_ENCODED("org/apache/zookeeper/ClientCnxn$Packet", Hook.EXIT, "createBB", Hook.THIS),
    ZOOKEEPER_WRITE("org/apache/zookeeper/ClientCnxnSocketNIO", Hook.CHANNEL_WRITE, null),

    // These hooks are for HTTP clients.
    JDK_CREATED("jdk/internal/net/http/MultiExchange", Hook.EXIT, "<init>", Hook.THIS),
    JDK_ATTEMPTED("jdk/internal/net/http/MultiExchange", Hook.RESULT, "getExchange", Hook.THIS),
    JDK_ASSIGNED("jdk/internal/net/http/Http1Exchange", Hook.EXIT, "<init>",
        Hook.THIS, "jdk/internal/net/http/Exchange"),
    JDK_CONNECTED("jdk/internal/net/http/PlainHttpConnection", Hook.ENTRY, "getConnectionFlow", Hook.THIS, ".chan"),
    JDK_SECURED("jdk/internal/net/http/AsyncSSLConnection", Hook.ENTRY, "getConnectionFlow",
        Hook.THIS, ".plainConnection"),
    JDK_QUEUED("jdk/internal/net/http/Http1Exchange", Hook.ENTRY, "appendToOutgoing",
        Hook.THIS, ".connection", "java/util/List"),

    OKHTTP_CREATED("okhttp3/internal/connection/RealCall$AsyncCall", Hook.EXIT, "<init>", Hook.THIS),
    OKHTTP_RUNNING("okhttp3/internal/connection/RealCall$AsyncCall", Hook.ENTRY, "run", Hook.THIS),
    OKHTTP_3_CREATED("okhttp3/RealCall$AsyncCall", Hook.EXIT, "<init>", Hook.THIS),
    OKHTTP_3_RUNNING("okhttp3/RealCall$AsyncCall", Hook.ENTRY, "execute", Hook.THIS),

    WEB_CLIENT_CREATED(Hook.WEB_CLIENT_BUILDER, Hook.EXIT, "<init>", Hook.THIS, "java/net/URI"),
    WEB_CLIENT_COPIED(Hook.WEB_CLIENT_BUILDER, Hook.EXIT, "<init>",
        Hook.THIS, "org/springframework/web/reactive/function/client/ClientRequest"),
    WEB_CLIENT_BUILT(Hook.WEB_CLIENT_BUILDER, Hook.RESULT, "build", Hook.THIS),
    WEB_CLIENT_ASSIGNED(Hook.WEB_CLIENT_BUILDER + "$BodyInserterRequest", Hook.ENTRY, "writeTo",
        Hook.THIS, "org/springframework/http/client/reactive/ClientHttpRequest"),
    REST_CLIENT_CREATED(Hook.REST_CLIENT_REQUEST, Hook.ENTRY, "executeInternal", Hook.THIS),
    REST_CLIENT_ASSIGNED(Hook.REST_CLIENT_REQUEST, Hook.ENTRY, "send",
        Hook.THIS, "reactor/netty/http/client/HttpClientRequest"),
    NETTY_HTTP_ENCODED("io/netty/handler/codec/http/HttpClientCodec$Encoder", Hook.EXIT, "encode",
        Hook.CONTEXT, "java/util/List"),

    // These hooks are for activities.
    TOMCAT_REQUEST("org/apache/catalina/core/StandardHostValve", Hook.AROUND, "invoke", "/Response", "/Request"),
    SERVLET_REQUEST("javax/servlet/http/HttpServlet|jakarta/servlet/http/HttpServlet"
        + "|org/springframework/web/filter/OncePerRequestFilter", Hook.AROUND, "service|doFilter",
        "/ServletResponse", "/ServletRequest"),
    JDK_SERVER_REQUEST("com/sun/net/httpserver/Filter$Chain", Hook.AROUND, "doFilter", "/HttpExchange"),
    SPRING_JOB("org/springframework/scheduling/support/ScheduledMethodRunnable", Hook.AROUND, "run", ".method"),
    // An unlock ends with a DEL from a callback.
    REDISSON_UNLOCKING("org/redisson/RedissonBaseLock", Hook.CALLBACK, "unlockInnerAsync"),

    RABBIT_CONSUMING("com/rabbitmq/client/impl/ChannelN", Hook.ENTRY, "basicConsume", "/Consumer", Hook.STRING),
    RABBIT_DELIVERY("com/rabbitmq/client/impl/ConsumerDispatcher$5", Hook.AROUND, "run",
        ".val$delegate", ".val$envelope"),
    RABBIT_SENDING("com/rabbitmq/client/impl/AMQChannel", Hook.ENTRY, "quiescingTransmit", Hook.THIS, "/AMQCommand"),
    SPRING_RECEIVING(Hook.LISTENERS + "SimpleMessageListenerContainer", Hook.AROUND, "receiveAndExecute"),
    SPRING_RECEIVED(Hook.LISTENERS + "BlockingQueueConsumer", Hook.RESULT, "handle"),

    URL_SENDING("sun/net/www/protocol/http/HttpURLConnection"
        + "|sun/net/www/protocol/https/AbstractDelegateHttpsURLConnection", Hook.AROUND, "connect|getOutputStream",
        Hook.THIS),
    URL_RECEIVING("sun/net/www/protocol/http/HttpURLConnection", Hook.AROUND, "getInputStream", Hook.THIS),
    JDK_CALL("jdk/internal/net/http/MultiExchange", Hook.AROUND, "responseAsync", ".userRequest"),
    APACHE_4_CALL("org/apache/http/impl/client/InternalHttpClient", Hook.AROUND, "doExecute",
        "/HttpRequest", "/HttpHost"),
    APACHE_5_CALL("org/apache/hc/client5/http/impl/classic/InternalHttpClient", Hook.AROUND, "doExecute",
        "/ClassicHttpRequest", "/HttpHost"),
    OKHTTP_CALL("okhttp3/RealCall|okhttp3/internal/connection/RealCall", Hook.AROUND,
        "getResponseWithInterceptorChain|getResponseWithInterceptorChain$okhttp", ".originalRequest"),

    TASK_SUBMITTED(Hook.POOL, Hook.ENTRY, "execute", "/Runnable"),
    TASK_SCHEDULED("java/util/concurrent/ScheduledThreadPoolExecutor", Hook.ENTRY, "delayedExecute",
        "/RunnableScheduledFuture", Hook.THIS),
    CLOCK_READ("java/time/Clock", Hook.ENTRY, "systemUTC"),
    TASK_REJECTED(Hook.POOL, Hook.ENTRY, "reject", "/Runnable"),
    FIRST_TASK(Hook.POOL + "$Worker", Hook.ENTRY, "run", ".firstTask"),
    NEXT_TASK(Hook.POOL, Hook.RESULT, "getTask"),
    STAGE_SUBMITTED("java/util/concurrent/ForkJoinPool", Hook.ENTRY, "execute", "/Runnable"),
    STAGE_RUNNING(Hook.FUTURE + "$AsyncRun|" + Hook.FUTURE + "$AsyncSupply|" + Hook.FUTURE + "$Completion", Hook.AROUND,
        "exec", Hook.THIS),

    // The remaining hooks are for the guard.
    LOOKUP("java/net/InetAddress", Hook.GUARD, "getAllByName", Hook.STRING),
    // Netty would otherwise send its own DNS queries.
    NETTY_LOOKUP(Hook.NETTY_HOSTS, Hook.GUARD, "address", Hook.STRING),
    NETTY_LOOKUP_ALL(Hook.NETTY_HOSTS, Hook.GUARD, "addresses", Hook.STRING),
    // These clients connect on another thread.
    JDK_REQUESTED("jdk/internal/net/http/MultiExchange", Hook.EXIT, "<init>", "java/net/http/HttpRequest"),
    WEB_CLIENT_REQUESTED(Hook.WEB_CLIENT_BUILDER, Hook.EXIT, "<init>", "java/net/URI"),
    LETTUCE_REQUESTED("io/lettuce/core/RedisClient", Hook.ENTRY, "connectStandaloneAsync", "io/lettuce/core/RedisURI"),
    SOCKET_CONNECT("java/net/Socket", Hook.DIVERT, "connect", Hook.ADDRESS, Hook.THIS),
    CHANNEL_CONNECT("sun/nio/ch/SocketChannelImpl", Hook.DIVERT, "connect", Hook.ADDRESS, Hook.THIS),
    ADAPTOR_CONNECT("sun/nio/ch/SocketChannelImpl", Hook.DIVERT, "blockingConnect", Hook.ADDRESS, Hook.THIS),
    ASYNC_CONNECT("sun/nio/ch/AsynchronousSocketChannelImpl", Hook.DIVERT, "connect", Hook.ADDRESS, Hook.THIS),
    // Every list of trusted certificates comes from a key store, including the default one.
    TRUSTED("sun/security/validator/TrustStoreUtil|sun/security/validator/KeyStores", Hook.RESULT, "getTrustedCerts"),
    PACKET_SEND("java/net/DatagramSocket", Hook.GUARD, "send", Hook.THIS, "java/net/DatagramPacket"),
    DATAGRAM_SEND("sun/nio/ch/DatagramChannelImpl", Hook.GUARD, "send", Hook.ADDRESS),
    DATAGRAM_WRITE("sun/nio/ch/DatagramChannelImpl", Hook.GUARD, "write", Hook.THIS),
    PROCESS_START("java/lang/ProcessBuilder", Hook.GUARD, "start", Hook.THIS),
    SERVER_BOUND("java/net/ServerSocket", Hook.EXIT, "bind", Hook.THIS),
    SERVER_CHANNEL_BOUND("sun/nio/ch/ServerSocketChannelImpl", Hook.RESULT, "bind"),
    ASYNC_SERVER_BOUND("sun/nio/ch/AsynchronousServerSocketChannelImpl", Hook.RESULT, "bind");

    /** At the start of the method. */
    static final int ENTRY = 0;
    /** Before a void method returns normally. */
    static final int EXIT = 1;
    /** Before the method returns an object. The hook receives the object first, and returns a replacement. */
    static final int RESULT = 2;
    /** Before a callback is added to a CompletionStage. The hook receives the callback, and returns a replacement. */
    static final int CALLBACK = 3;
    /** Before a call to SocketChannel.write. The hook receives the channel and the buffer. */
    static final int CHANNEL_WRITE = 4;
    /** At the start of the method, which throws or returns the hook's result if it has a suitable type. */
    static final int GUARD = 5;
    /** At the start of the method, and again when it returns or throws. See {@link Scope}. */
    static final int AROUND = 6;
    /** At the start of the method. The hook returns an exception to throw, or the address for its first value. */
    static final int DIVERT = 7;

    static final String THIS = "this";
    private static final String STRING = "java/lang/String";
    private static final String ADDRESS = "java/net/SocketAddress";
    private static final String POOL = "java/util/concurrent/ThreadPoolExecutor";
    private static final String FUTURE = "java/util/concurrent/CompletableFuture";
    private static final String LISTENERS = "org/springframework/amqp/rabbit/listener/";
    private static final String NETTY_HOSTS = "io/netty/resolver/DefaultHostsFileEntriesResolver";
    private static final String CONTEXT = "io/netty/channel/ChannelHandlerContext";
    private static final String BUFFER = "io/netty/buffer/ByteBuf";
    private static final String WEB_CLIENT_BUILDER =
        "org/springframework/web/reactive/function/client/DefaultClientRequestBuilder";
    private static final String REST_CLIENT_REQUEST = "org/springframework/http/client/ReactorClientHttpRequest";

    /** The internal names of the classes. */
    final List<String> owners;
    final int point;
    /** The methods' names, or null for all methods. */
    final List<String> methods;
    /** What the hook receives: {@link #THIS}, ".field", or a parameter's internal type name or "/SimpleName". */
    final String[] values;

    /** A "|" separates several classes or methods. */
    Hook(String owners, int point, String methods, String... values) {
        this.owners = Arrays.asList(owners.split("\\|"));
        this.point = point;
        this.methods = methods == null ? null : Arrays.asList(methods.split("\\|"));
        this.values = values;
    }

    boolean isForHttp() {
        return compareTo(JDK_CREATED) >= 0;
    }

    boolean isForGuard() {
        return compareTo(LOOKUP) >= 0;
    }
}
