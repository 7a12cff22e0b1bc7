using ClusterMonitor.Messages.Metrics;
using static ClusterMonitor.Client.Catalog.KnownMetric;

namespace ClusterMonitor.Client.Catalog;

/// <summary>The metrics of the built-in applications and of Kubernetes.</summary>
internal static class ApplicationMetricCatalog
{
    public static KnownMetric[] Create() =>
    [
        CreateFlag("application.up", "an application responds", "application", "namespace", "type") with
        {
            WhenZero = "an application is down",
        },
        new(ApplicationErrorMetric.Name, "Code of the reason why an application cannot be read", "", "application", "namespace", "type"),
        new("application.series.omitted", "Series of an application that exceed the limit", "{series}", "application", "namespace")
        {
            WhenPositive = "an application exceeds the series limit",
        },
        new(HistogramColumns.SummedMetric, "1 while a histogram is summed over its labels", "", "application", "histogram"),
        CreateFlag("exporter.target.up", "an exporter reaches its target", "application") with
        {
            WhenZero = "an exporter cannot reach its target",
        },
        new("postgresql.connections.count", "PostgreSQL connections by state", "{connection}", "application", "state"),
        CreateRatio("postgresql.connections.utilization", "Share of the PostgreSQL connection limit in use", "application"),
        new("postgresql.commits", "Committed transactions", "{transaction}/s", "application"),
        new("postgresql.rollbacks", "Transactions rolled back", "{transaction}/s", "application"),
        new("postgresql.deadlocks", "Deadlocks", "{deadlock}/s", "application"),
        CreateRatio("postgresql.cache.hit_ratio", "Blocks found in shared buffers", "application"),
        new("postgresql.cache.hits", "Blocks read from shared buffers", "{block}/s", "application"),
        new("postgresql.cache.misses", "Blocks read from files", "{block}/s", "application"),
        new("postgresql.temp.io", "Data written to temporary files", "By/s", "application"),
        new("postgresql.transactions.longest", "Age of the oldest open transaction", "s", "application"),
        new("postgresql.transactions.id_age", "Age of the oldest unfrozen transaction ID", "{transaction}", "application")
        {
            Sentence = "the age of PostgreSQL's oldest unfrozen transaction ID is {value}",
        },
        new("postgresql.replication.lag", "Replication lag", "s", "application") { Sentence = "a PostgreSQL replica is {value} behind" },
        CreateFlag("postgresql.replication.link_down", "a PostgreSQL replica is disconnected from its primary", "application"),
        new("postgresql.replication.retained_wal", "WAL retained by replication slots", "By", "application"),
        CreateFlag("postgresql.archive.failed", "PostgreSQL's WAL archiving fails", "application"),
        new("postgresql.databases.size", "Size of all databases", "By", "application"),
        new("mysql.connections.count", "MySQL connections", "{connection}", "application"),
        CreateRatio("mysql.connections.utilization", "Share of the MySQL connection limit in use", "application"),
        new("mysql.connections.aborted", "Aborted connections", "{connection}/s", "application"),
        new("mysql.threads.running", "Threads that are running a statement", "{thread}", "application"),
        new("mysql.queries", "Queries", "{query}/s", "application"),
        new("mysql.slow_queries", "Slow queries", "{query}/s", "application"),
        CreateRatio("mysql.buffer_pool.hit_ratio", "Reads served from the buffer pool", "application"),
        new("mysql.buffer_pool.reads", "Pages requested from the buffer pool", "{read}/s", "application"),
        new("mysql.buffer_pool.misses", "Pages read from disk", "{read}/s", "application"),
        new("mysql.row_lock.waits", "Waits for row locks", "{wait}/s", "application"),
        new("mysql.temp.disk_tables", "Temporary tables created on disk", "{table}/s", "application"),
        new("mysql.io", "Traffic between MySQL and its clients", "By/s", "application", "direction"),
        CreateFlag("mysql.replication.stopped", "MySQL replication has stopped", "application"),
        new("mysql.replication.lag", "Replication lag", "s", "application") { Sentence = "a MySQL replica is {value} behind" },
        new("redis.clients.connected", "Connected clients", "{client}", "application"),
        new("redis.clients.blocked", "Clients in a blocking command", "{client}", "application"),
        CreateRatio("redis.clients.utilization", "Share of the Redis client limit in use", "application"),
        new("redis.connections.rejected", "Connections rejected at the client limit", "{connection}/s", "application")
        {
            WhenPositive = "Redis rejects connections",
        },
        new("redis.commands.processed", "Commands", "{command}/s", "application"),
        new("redis.memory.used", "Memory in use by Redis", "By", "application"),
        new("redis.memory.utilization", "Share of the Redis memory limit in use", "1", "application", "policy"),
        new("redis.writes.rejected", "Rejected writes", "{command}/s", "application") { WhenPositive = "Redis rejects writes" },
        new("redis.keys.count", "Keys", "{key}", "application"),
        new("redis.keys.evicted", "Keys evicted at the memory limit", "{key}/s", "application"),
        new("redis.keys.expired", "Expired keys", "{key}/s", "application"),
        CreateRatio("redis.keyspace.hit_ratio", "Lookups that found their key", "application"),
        new("redis.keyspace.hits", "Successful key lookups", "{lookup}/s", "application"),
        new("redis.keyspace.misses", "Failed key lookups", "{lookup}/s", "application"),
        CreateFlag("redis.persistence.failed", "Redis cannot save to disk", "application"),
        CreateFlag("redis.replication.link_down", "a Redis replica is disconnected from its primary", "application"),
        CreateFlag("redis.cluster.failed", "a Redis cluster is in the failed state", "application"),
        CreateFlag("redis.sentinel.primary.up", "Sentinel considers a primary up", "application", "primary") with
        {
            WhenZero = "Redis Sentinel considers a primary down",
        },
        new("nginx.requests", "HTTP requests", "{request}/s", "application"),
        new("nginx.connections.accepted", "Accepted connections", "{connection}/s", "application"),
        new("nginx.connections.dropped", "Connections accepted but not handled", "{connection}/s", "application")
        {
            WhenPositive = "nginx drops connections",
        },
        new("nginx.connections.active", "Open connections", "{connection}", "application"),
        new("nginx.connections.count", "Connections by state", "{connection}", "application", "state"),
        new("apache.requests", "HTTP requests", "{request}/s", "application"),
        new("apache.traffic", "Data served", "By/s", "application"),
        new("apache.request.duration", "Mean duration of a request", "s", "application"),
        new("apache.request.time", "Time spent on requests", "1", "application"),
        new("apache.workers.count", "Workers by state", "{worker}", "application", "state"),
        CreateRatio("apache.workers.utilization", "Share of workers that are busy", "application") with
        {
            Sentence = "the share of busy Apache workers is {value}",
        },
        new("apache.connections.active", "Open connections", "{connection}", "application"),
        new("apache.connections.async", "Asynchronous connections by state", "{connection}", "application", "state"),
        new("haproxy.requests", "HTTP requests", "{request}/s", "application"),
        new("haproxy.connections.count", "Open connections", "{connection}", "application"),
        new("haproxy.connections.utilization", "Share of the HAProxy connection limit in use", "1", "application"),
        new("haproxy.frontends.blocked", "Frontends that accept no connections", "{frontend}", "application")
        {
            Sentence = "the number of blocked HAProxy frontends is {value}",
        },
        CreateFlag("haproxy.backend.up", "a backend is up", "application", "backend") with { WhenZero = "an HAProxy backend is down" },
        new("haproxy.backend.servers", "Servers of a backend by state", "{server}", "application", "backend", "state")
        {
            Sentence = "the number of {state=available} servers of an HAProxy backend is {value}",
            WhenPositive = "a server of an HAProxy backend is {state=up}",
        },
        new("haproxy.backend.sessions", "Open sessions of a backend", "{session}", "application", "backend"),
        new("haproxy.backend.queued", "Requests that wait for a server", "{request}", "application", "backend"),
        new("haproxy.backend.requests", "Requests to a backend", "{request}/s", "application", "backend"),
        new("haproxy.backend.connection_errors", "Failed connections to a backend", "{error}/s", "application", "backend"),
        new("haproxy.backend.io", "Traffic of a backend", "By/s", "application", "backend", "direction"),
        CreateRatio("haproxy.backend.error_ratio", "Share of requests to a backend that fail", "application", "backend") with
        {
            Sentence = "the error rate of an HAProxy backend is {value}",
        },
        new("haproxy.backend.response_time", "Mean response time of a backend", "s", "application", "backend"),
        new("rabbitmq.messages.ready", "Messages that wait for a consumer", "{message}", "application"),
        new("rabbitmq.messages.unacknowledged", "Messages delivered but not acknowledged", "{message}", "application"),
        new("rabbitmq.messages.published", "Published messages", "{message}/s", "application"),
        new("rabbitmq.messages.delivered", "Delivered messages", "{message}/s", "application"),
        new("rabbitmq.messages.redelivered", "Messages delivered again", "{message}/s", "application"),
        new("rabbitmq.messages.dropped", "Dropped messages", "{message}/s", "application"),
        new("rabbitmq.connections.count", "Open connections", "{connection}", "application"),
        new("rabbitmq.channels.count", "Open channels", "{channel}", "application"),
        new("rabbitmq.consumers.count", "Consumers", "{consumer}", "application"),
        new("rabbitmq.queues.count", "Queues", "{queue}", "application"),
        new("rabbitmq.memory.utilization", "Share of the RabbitMQ memory limit in use", "1", "application"),
        CreateRatio("rabbitmq.file_descriptors.utilization", "Share of file descriptors in use", "application"),
        CreateFlag("rabbitmq.alarm", "a RabbitMQ resource alarm blocks publishers", "application", "resource"),
        .. CreateKubernetesMetrics(),
    ];

    private static IEnumerable<KnownMetric> CreateKubernetesMetrics()
    {
        string[] workload = ["application", "kind", "namespace", "workload"];
        return
        [
            new("kubernetes.workload.desired", "Desired replicas", "{pod}", workload),
            new("kubernetes.workload.available", "Available replicas", "{pod}", workload),
            CreateFlag("kubernetes.workload.unavailable", "a workload is unavailable", workload),
            CreateFlag("kubernetes.workload.rollout_stuck", "a rollout is stuck", workload),
            CreateFlag("kubernetes.workload.pods_pending", "pods cannot start", workload),
            CreateFlag("kubernetes.workload.stalled", "a CronJob run or a terminating pod is stuck", workload),
            CreateFlag("kubernetes.job.failed", "a Kubernetes Job has failed", workload),
            CreateFlag("kubernetes.node.ready", "a node is ready", "application", "kubernetes_node") with
            {
                WhenZero = "a Kubernetes node is not ready",
            },
            CreateFlag("kubernetes.node.not_ready", "a Kubernetes node is neither ready nor cordoned", "application", "kubernetes_node"),
            CreateFlag("kubernetes.node.degraded", "a Kubernetes node stays under pressure or drained", "application", "kubernetes_node"),
            new("kubernetes.namespace.workloads", "Workloads", "{workload}", "application", "namespace"),
            new("kubernetes.namespace.failing", "Failing workloads", "{workload}", "application", "namespace"),
            new("kubernetes.namespace.pending_pods", "Pending pods", "{pod}", "application", "namespace"),
            new("kubernetes.lists.failing", "Lists of all pods or events that fail or time out", "{list}", "application")
            {
                WhenPositive = "the pods or events of a Kubernetes cluster cannot be listed",
            },
            new("kubernetes.series.omitted", "Series that exceed the limit", "{series}", "application")
            {
                WhenPositive = "a Kubernetes cluster exceeds the series limit",
            },
            CreateFlag(
                "kubernetes.reason", "a failure has the given reason",
                "application", "kind", "kubernetes_node", "namespace", "reason", "workload"),
        ];
    }
}
