http_IMPURE += blobs/blobs blobs/download blobs/loans blobs/lookup blobs/upload
