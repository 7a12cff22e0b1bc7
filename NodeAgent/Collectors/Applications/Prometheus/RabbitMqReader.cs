using System.Runtime.InteropServices;
using ClusterMonitor.NodeAgent.Collectors.Custom;

namespace ClusterMonitor.NodeAgent.Collectors.Applications.Prometheus;

/// <summary>Reads a RabbitMQ node through its rabbitmq_prometheus plugin.</summary>
internal sealed class RabbitMqReader(ApplicationTarget target, ApplicationContext context) : IApplicationReader
{
    private const int AmqpPort = 5672;
    private const int MetricsPort = 15692;
    private const int MetricsTlsPort = 15691;

    // The port for inter-node traffic defaults to the AMQP port plus this offset.
    private const int DistributionPortOffset = 20_000;
    private const int DistributionPort = AmqpPort + DistributionPortOffset;
    private const int MaxProbedPorts = 8;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(4);

    // The default ports of other protocols, where RabbitMQ logs an HTTP request as an error. See https://www.rabbitmq.com/docs/networking.
    private static readonly int[] OtherPorts =
        [1883, 5551, 5552, 5671, AmqpPort, 8883, 15671, 15672, 15674, 15675, DistributionPort, 61613, 61614];

    private readonly ScrapeClient _client = new(target, context);
    private readonly HashSet<ApplicationAddress> _rejectedAddresses = [];
    private Uri? _url;

    public static ApplicationType Type { get; } =
        new("rabbitmq", AddressFormats.Url, (target, context) => new RabbitMqReader(target, context))
        {
            Interval = TimeSpan.FromSeconds(15),
            Timeout = TimeSpan.FromSeconds(10),
            MatchesProgram = name => name == "beam.smp",
            MatchesCommandLine = arguments => arguments.AsSpan().IndexOf(["-s", "rabbit", "boot"]) >= 0,
        };

    public async Task ReadAsync(ApplicationReading reading, CancellationToken cancellationToken)
    {
        _url ??= await FindUrlAsync(cancellationToken).ConfigureAwait(false);
        reading.Address = _url.GetLeftPart(UriPartial.Path);
        var totals = new MetricTotals();
        await _client.ScrapeAsync(_url, totals, cancellationToken).ConfigureAwait(false);
        reading.Version = totals.Version
            ?? throw new InvalidDataException($"the response contains no RabbitMQ metrics; the plugin's default port is {MetricsPort}");

        // rabbitmq_erlang_uptime_seconds is not used because it is updated only once per statistics interval.
        reading.UptimeSeconds = (context.Time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalSeconds - totals[ScrapeParser.StartTimeMetric];
        AddMessageMetrics(reading, totals);
        AddResourceMetrics(reading, totals);
    }

    public void Dispose() => _client.Dispose();

    private static void AddMessageMetrics(ApplicationReading reading, MetricTotals totals)
    {
        // A node without queues can omit the queue metrics.
        double GetQueueTotal(string name) => totals[name] is var total && double.IsNaN(total) && totals["rabbitmq_queues"] == 0 ? 0 : total;

        reading.AddGauge("rabbitmq.messages.ready", "{message}", GetQueueTotal("rabbitmq_queue_messages_ready"));
        reading.AddGauge("rabbitmq.messages.unacknowledged", "{message}", GetQueueTotal("rabbitmq_queue_messages_unacked"));

        // Unlike the channel counters, the global counters do not decrease when a channel closes.
        reading.AddCounter("rabbitmq.messages.published", "{message}", totals["rabbitmq_global_messages_received_total"]);
        reading.AddCounter("rabbitmq.messages.delivered", "{message}", totals["rabbitmq_global_messages_delivered_total"]);
        reading.AddCounter("rabbitmq.messages.redelivered", "{message}", totals["rabbitmq_global_messages_redelivered_total"]);
        reading.AddCounter("rabbitmq.messages.dropped", "{message}", totals["rabbitmq_global_messages_unroutable_dropped_total"]);
    }

    private static void AddResourceMetrics(ApplicationReading reading, MetricTotals totals)
    {
        reading.AddGauge("rabbitmq.connections.count", "{connection}", totals["rabbitmq_connections"]);
        reading.AddGauge("rabbitmq.channels.count", "{channel}", totals["rabbitmq_channels"]);
        reading.AddGauge("rabbitmq.consumers.count", "{consumer}", totals["rabbitmq_consumers"]);
        reading.AddGauge("rabbitmq.queues.count", "{queue}", totals["rabbitmq_queues"]);
        reading.AddRatio(
            "rabbitmq.memory.utilization",
            totals["rabbitmq_process_resident_memory_bytes"],
            totals["rabbitmq_resident_memory_limit_bytes"]);
        reading.AddRatio("rabbitmq.file_descriptors.utilization", totals["rabbitmq_process_open_fds"], totals["rabbitmq_process_max_fds"]);
        AddAlarm("memory", "rabbitmq_alarms_memory_used_watermark");
        AddAlarm("disk", "rabbitmq_alarms_free_disk_space_watermark");
        AddAlarm("file_descriptors", "rabbitmq_alarms_file_descriptor_limit");

        void AddAlarm(string resource, string name) =>
            reading.AddFlag("rabbitmq.alarm", double.IsNaN(totals[name]) ? null : totals[name] > 0, ("resource", resource));
    }

    private async Task<Uri> FindUrlAsync(CancellationToken cancellationToken)
    {
        if (target.Process is null)
        {
            return ScrapeClient.WithDefaultPath(target.Addresses[0].Url!);
        }

        var listeners = target.Addresses.Where(a => a.SocketPath is null).ToList();
        if ((listeners.Find(a => a.ListenPort == MetricsPort) ?? listeners.Find(a => a.ListenPort == MetricsTlsPort)) is { } standard)
        {
            return new Uri($"{(standard.ListenPort == MetricsPort ? "http" : "https")}://{standard}{ScrapeClient.DefaultPath}");
        }

        if (listeners is [{ ListenPort: DistributionPort }])
        {
            throw new ApplicationStatusException(ApplicationStatus.Unreachable(
                "the node is starting or was stopped with `rabbitmqctl stop_app`", ApplicationError.NotAcceptingConnections));
        }

        var candidates = listeners
            .Where(a => !OtherPorts.Contains(a.ListenPort) && !listeners.Exists(b => b.ListenPort + DistributionPortOffset == a.ListenPort))
            .Except(_rejectedAddresses)
            .Take(MaxProbedPorts)
            .ToList();
        var results = await Task.WhenAll(candidates.Select(a => ProbeAsync(a, cancellationToken))).ConfigureAwait(false);
        _rejectedAddresses.UnionWith(candidates.Where((_, i) => results[i] == false));
        if (Array.IndexOf(results, true) is >= 0 and var index)
        {
            return candidates[index].GetUrl(ScrapeClient.DefaultPath);
        }

        // RabbitMQ does not log an AMQP connection that sends no data at the default log level.
        var amqp = listeners.Find(a => a.ListenPort == AmqpPort);
        if (amqp is not null)
        {
            await amqp.ProbeAsync(cancellationToken).ConfigureAwait(false);
        }
        else if (await PassiveLivenessCheck.RunAsync(target.Process, context, cancellationToken).ConfigureAwait(false) is { } failure)
        {
            throw new ApplicationStatusException(failure);
        }

        var status = ApplicationStatus.NeedsSetup(
            "no metrics endpoint found; enable the rabbitmq_prometheus plugin", "rabbitmq-plugins enable rabbitmq_prometheus");
        throw new ApplicationStatusException(status with { HasResponded = amqp is not null });
    }

    /// <summary>Returns whether a listener serves RabbitMQ metrics, or null if it did not respond and must be probed again.</summary>
    private async Task<bool?> ProbeAsync(ApplicationAddress address, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout, context.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var totals = new MetricTotals();
        try
        {
            await _client.ScrapeAsync(address.GetUrl(ScrapeClient.DefaultPath), totals, linked.Token).ConfigureAwait(false);
            return totals.Version is not null;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConnectionError)
        {
            return null;
        }
        catch (Exception e) when (e is HttpRequestException or IOException or InvalidDataException or ApplicationStatusException)
        {
            return false;
        }
    }

    /// <summary>Sums each metric over its labels, which also handles nodes that are set to return one series per queue.</summary>
    private sealed class MetricTotals : IExpositionHandler
    {
        // RabbitMQ exposes about 150 metrics of its own.
        private const int MaxMetrics = 1_000;

        private readonly Dictionary<string, double> _totals = new(StringComparer.Ordinal);

        public string? Version { get; private set; }

        public double this[string name] => _totals.GetValueOrDefault(name, double.NaN);

        public void ReadSample(in SampleLine sample)
        {
            if (sample.Name is "rabbitmq_build_info" && OpenMetricsParser.ReadSample($"{sample.Key} 0", [], out var info) is null)
            {
                Version = info.Metric.Attribute("rabbitmq_version");
            }
            else if ((sample.Name.StartsWith("rabbitmq_") || sample.Name is ScrapeParser.StartTimeMetric)
                && !double.IsNaN(sample.Value) && _totals.Count < MaxMetrics)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(_totals.GetAlternateLookup<ReadOnlySpan<char>>(), sample.Name, out _) +=
                    sample.Value;
            }
        }
    }
}
