using Google.Protobuf.Reflection;

namespace ClusterMonitor.Client.Tests.Fleet;

public sealed class FleetRowTests
{
    [Fact]
    public void Apply_copies_every_metric_including_zero_values()
    {
        var vitals = new NodeVitals();
        foreach (var field in NodeVitals.Descriptor.Fields.InFieldNumberOrder())
        {
            field.Accessor.SetValue(vitals, field.FieldType switch
            {
                FieldType.Float => (object)(float)field.FieldNumber,
                FieldType.Double => (double)field.FieldNumber,
                FieldType.Int64 => (long)field.FieldNumber,
                _ => field.FieldNumber,
            });
        }

        var row = FleetRow.From(new FleetNode { Vitals = vitals });
        Assert.Equal(vitals, row.Metrics);
        row.Apply(new FleetNode { Vitals = new NodeVitals() });
        Assert.Equal(new NodeVitals(), row.Metrics);
        Assert.False(row.Metrics.HasUpdates);
    }
}
