http_IMPURE += blobs/blobs blobs/download blobs/loans blobs/upload
