nucleus_IMPURE += steer/layouts steer/rpc
