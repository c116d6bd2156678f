events_CLIENT_USES := stream
events_MAX_KIB := 710
