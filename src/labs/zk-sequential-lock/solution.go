package main

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"sort"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
)

const sequenceDigits = 10

var zookeeper, _ = connectZooKeeper()

// Our node, and the session that owns it.
// zh-cn 自己的节点，以及它所属的会话。
var mine string
var session int64

// waitForChange cannot wait forever, because the watch survives a reconnection and fires if the session expires.
// zh-cn 重连后 watch 仍然有效，会话过期时它也会触发，所以这里不会永远等下去。
func waitForChange(path string) error {
	there, _, changed, err := zookeeper.ExistsW(path)
	if err != nil || !there {
		return err
	}
	return (<-changed).Err
}

// inLine lists the queue by sequence number. Sorting whole names would sort by their random prefix.
// zh-cn 按编号列出队列。如果按整个名字排序，排的就是随机前缀。
func inLine(queue string) ([]string, error) {
	line, _, err := zookeeper.Children(queue)
	sequence := func(i int) string { return line[i][len(line[i])-sequenceDigits:] }
	sort.Slice(line, func(i, j int) bool { return sequence(i) < sequence(j) })
	return line, err
}

// placeOf returns the index of the first name that starts with prefix, or -1.
// zh-cn 返回第一个以 prefix 开头的名字的下标，没有则返回 -1。
func placeOf(line []string, prefix string) int {
	for place, name := range line {
		if strings.HasPrefix(name, prefix) {
			return place
		}
	}
	return -1
}

// joinQueue reuses our node if an earlier create succeeded but its response was lost.
// zh-cn 加入队列。如果之前的创建已经成功，只是响应丢了，就沿用那个节点。
func joinQueue(queue, id string) (string, error) {
	if _, err := zookeeper.Create(queue, nil, 0, open); err != nil && !errors.Is(err, zk.ErrNodeExists) {
		return "", err
	}
	// hint 3
	line, err := inLine(queue)
	if err != nil {
		return "", err
	}
	if place := placeOf(line, id); place >= 0 {
		return queue + "/" + line[place], nil
	}
	return zookeeper.Create(queue+"/"+id+"-", nil, zk.FlagEphemeral|zk.FlagSequence, open)
	// end hint 3
}

// waitForTurn rechecks the queue after every wait, because the predecessor may just have stopped waiting.
// zh-cn 每次等待之后都重新检查队列，因为前一个客户端可能只是不再等了。
func waitForTurn(queue, node string) error {
	own := strings.TrimPrefix(node, queue+"/")
	// hint 2
	for {
		line, err := inLine(queue)
		if err != nil {
			return err
		}
		place := placeOf(line, own)
		if place == 0 {
			return nil
		}
		if place == -1 {
			return zk.ErrNoNode
		}
		if err := waitForChange(queue + "/" + line[place-1]); err != nil {
			return err
		}
	}
	// end hint 2
}

func tryAcquire(queue, id string) error {
	node, err := joinQueue(queue, id)
	if err != nil {
		return err
	}
	if err := waitForTurn(queue, node); err != nil {
		return err
	}
	_, stat, err := zookeeper.Get(node)
	if err != nil {
		return err
	}
	// The driver replaces an expired session silently. A node from the old session is about to disappear.
	// zh-cn 驱动会自动替换过期的会话，而旧会话的节点马上就会消失。
	if stat.EphemeralOwner != zookeeper.SessionID() {
		return zk.ErrSessionExpired
	}
	mine, session = node, stat.EphemeralOwner
	return nil
}

func acquire(key string, _ time.Duration) Lease {
	random := make([]byte, 16)
	must(rand.Read(random))
	id := hex.EncodeToString(random)
	// Retry with the same ID. If our node was created, the retry finds it.
	// zh-cn 用同一个 ID 重试。如果节点已经创建，重试时就能找到它。
	for tryAcquire(key, id) != nil {
		time.Sleep(50 * time.Millisecond)
	}
	return Lease{Token: mine}
}

// release retries until ZooKeeper responds. A leftover node blocks the queue until our session ends.
// zh-cn 一直重试到 ZooKeeper 响应为止。残留的节点会堵住队列，直到会话结束。
func release(key string) bool {
	for tries := 1; zookeeper.SessionID() == session; tries++ {
		err := zookeeper.Delete(mine, -1)
		if err == nil {
			return true
		}
		if errors.Is(err, zk.ErrNoNode) {
			// If the session is still alive, an earlier delete succeeded but its response was lost.
			// zh-cn 如果会话还在，说明之前的删除已经成功，只是响应丢了。
			return tries > 1 && zookeeper.SessionID() == session
		}
		time.Sleep(50 * time.Millisecond)
	}
	return false
}

func main() {
	serve(nil)
}
