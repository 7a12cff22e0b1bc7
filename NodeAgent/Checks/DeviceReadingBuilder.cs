using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Snmp;
using Google.Protobuf;

namespace ClusterMonitor.NodeAgent.Checks;

/// <summary>
/// Converts the polls of one device to readings. The seed repeats a reading in every sample, so each counter gets a rate column (see
/// <see cref="RateColumns"/>).
/// </summary>
internal sealed class DeviceReadingBuilder
{
    private MetricDescriptor[] _descriptors = [];
    private (int Column, SlowCounter State)[] _counters = [];
    private ByteString? _schema;

    /// <param name="timestampMs">The monotonic time of the poll.</param>
    public DeviceReading Build(SnmpPollResult poll, long timestampMs)
    {
        var descriptors = poll.Series.Select(series => series.Descriptor);
        if (_schema is null || !_descriptors.SequenceEqual(descriptors))
        {
            UpdateSchema([.. descriptors]);
        }

        var reading = new DeviceReading
        {
            Description = poll.Description,
            UptimeMs = (long)(poll.Uptime?.TotalMilliseconds ?? 0),
            Schema = _schema,
            Coverage = poll.Coverage,
            Errors = { poll.Errors.Select(error => error.Text) },
            CollectorErrors = { poll.Errors },
            Warnings = { poll.Warnings },
            UsedPorts = { poll.Ports.Used },
            DisabledPorts = { poll.Ports.Disabled },
        };
        foreach (var (column, descriptor) in _descriptors.Index())
        {
            if (descriptor.Name == InterfaceMib.LinkStateMetric && descriptor.Attribute("device") is { } port
                && poll.Ports.Down.Contains(port))
            {
                reading.DownPorts[port] = column;
            }
        }

        reading.Values.Capacity = _descriptors.Length + _counters.Length;
        reading.Values.AddRange(poll.Series.Select(series => series.Value));
        foreach (var (column, state) in _counters)
        {
            var total = poll.Series[column].Value;
            reading.Values.Add(total == MetricValue.Missing ? total : state.Update(total, new ReadingTime(timestampMs), timestampMs));
        }

        return reading;
    }

    // Preserve existing counter state so that adding a port does not cause a gap in the rates of other ports.
    private void UpdateSchema(MetricDescriptor[] descriptors)
    {
        var existing = _counters.ToDictionary(counter => counter.State.Counter, counter => counter.State);
        _descriptors = descriptors;
        _counters = [.. descriptors.Index()
            .Where(column => column.Item.Kind == MetricKind.Counter)
            .Select(column => (column.Index, existing.GetValueOrDefault(column.Item) ?? new SlowCounter(column.Item)))];
        _schema = CompressedSchema.Encode(new MetricSchema(descriptors.Concat(_counters.Select(counter => counter.State.Rate))));
    }
}
