import "fmt"

// check and must end an operation with an error; attempt catches that.
//zh-cn check 和 must 遇到错误就让这次操作失败；attempt 可以接住它。
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func attempt(work func()) (err error) {
	defer func() {
		if thrown := recover(); thrown != nil {
			if err, _ = thrown.(error); err == nil {
				err = fmt.Errorf("%v", thrown)
			}
		}
	}()
	work()
	return nil
}
