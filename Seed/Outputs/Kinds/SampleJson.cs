using System.Buffers;
using System.Text.Json;

namespace ClusterMonitor.Seed.Outputs.Kinds;

/// <summary>A sample as JSON, its metrics as the HTTP API has those of a node.</summary>
internal static class SampleJson
{
    public static byte[] Write(OutputSample sample)
    {
        var buffer = new ArrayBufferWriter<byte>(16_384);
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString(
                "time",
                TimestampFormat.Instant(sample.Newest.Sample.TimeMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));
            json.WriteString("node", sample.Node.Name);
            json.WriteString("id", sample.Newest.NodeId);
            json.WriteStartArray("metrics");
            foreach (var (i, metric) in sample.Newest.Schema.Descriptors.Index().Where(c => !sample.Newest.Schema.Rates.IsRate(c.Index)))
            {
                Write(json, metric, sample.ValueOf(i));
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        return buffer.WrittenSpan.ToArray();
    }

    private static void Write(Utf8JsonWriter json, MetricDescriptor metric, double value)
    {
        json.WriteStartObject();
        json.WriteString("name", metric.Name);
        json.WriteStartObject("attributes");
        foreach (var (key, text) in metric.Attributes.DistinctBy(a => a.Key))
        {
            json.WriteString(key, text);
        }

        json.WriteEndObject();
        json.WriteString("unit", metric.Unit);
        if (double.IsFinite(value))
        {
            json.WriteNumber("value", value);
        }
        else
        {
            json.WriteNull("value");
        }

        json.WriteEndObject();
    }
}
