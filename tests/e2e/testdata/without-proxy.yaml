# Most tests are about the servers, and reach them directly. Those that turn the proxy on choose its settings.
proxy: {enabled: false, spreadRequests: false, spreadSearches: false, tls: {requiredIfStrict: null}}
