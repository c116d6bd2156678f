http_IMPURE += guard/identify guard/passes guard/visitor
