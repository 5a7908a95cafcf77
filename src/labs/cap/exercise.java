import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.KeeperException;
import org.json.JSONObject;

class Exercise {
    static final CuratorFramework zookeeper = connectZooKeeper();
    static final Map<String, String> known = new ConcurrentHashMap<>();

    static Object lookup(JSONObject question) throws Exception {
        var service = question.getString("service");
        try {
            known.put(service, new String(zookeeper.getData().forPath("/services/" + service)));
        } catch (KeeperException error) {
            // Better the address of a moment ago than none.
            //zh-cn 刚才的地址总比没有强。
        }
        return Map.of("address", known.getOrDefault(service, ""));
    }

    public static void main(String[] args) {
        serve(Map.of("discovery", Map.of("lookup", Exercise::lookup)));
    }

    //use zookeeper service
}
