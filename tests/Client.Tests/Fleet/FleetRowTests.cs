using Google.Protobuf.Reflection;

namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class FleetRowTests
{
    [Fact]
    public void Apply_copies_every_metric_including_zero_values()
    {
        var summary = new NodeSummary();
        foreach (var field in NodeSummary.Descriptor.Fields.InFieldNumberOrder())
        {
            field.Accessor.SetValue(summary, field.FieldType switch
            {
                FieldType.Float => (object)(float)field.FieldNumber,
                FieldType.Double => (double)field.FieldNumber,
                FieldType.Int64 => (long)field.FieldNumber,
                FieldType.Bool => true,
                FieldType.String => field.Name,
                _ => field.FieldNumber,
            });
        }

        var row = FleetRow.From(new FleetNode { Summary = summary });
        Assert.Equal(summary, row.Metrics);
        row.Apply(new FleetNode { Summary = new NodeSummary() });
        Assert.Equal(new NodeSummary(), row.Metrics);
        Assert.False(row.Metrics.HasUpdates);
        Assert.False(row.Metrics.HasRebootRequired);
    }
}
