http_IMPURE += site/acme site/contact site/front site/list site/order site/problem site/ready site/sites
