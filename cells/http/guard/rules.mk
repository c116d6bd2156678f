http_IMPURE += guard/passes guard/visitor
