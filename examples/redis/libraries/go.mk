LIBRARY_SETS += go

libraries-go:
	cd examples/redis/go && $(GO) build $(GIN_TAGS) -o ../../../bin/libraries/go/ ./logouts
