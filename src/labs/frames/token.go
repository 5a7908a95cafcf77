import "crypto/rand"
import "encoding/hex"

func newToken() string {
	random := make([]byte, 20)
	must(rand.Read(random))
	return hex.EncodeToString(random)
}
