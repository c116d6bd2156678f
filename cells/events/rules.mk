events_CLIENT_USES := stream
