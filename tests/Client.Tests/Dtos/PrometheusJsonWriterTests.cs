using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;
using ClusterMonitor.Client.Dtos;
using Google.Protobuf;

namespace ClusterMonitor.Client.Tests.Dtos;

public sealed class PrometheusJsonWriterTests
{
    [Theory]
    [InlineData(0.1 + 0.2, "0.3")]
    [InlineData(-1798765432.123, "-1798765432.123")]
    [InlineData(9007199254740991, "9007199254740991")]
    [InlineData(0.99999999999999989, "1")]
    [InlineData(1e-7, "0.0000001")]
    [InlineData(1e300, "1E+300")]
    [InlineData(double.NaN, "NaN")]
    [InlineData(double.PositiveInfinity, "+Inf")]
    public void Formats_values(double value, string expected) => Assert.Equal(expected, PrometheusJsonWriter.FormatValue(value));

    [Theory]
    [InlineData(-15_500)]
    [InlineData(1_799_999_985_000)]
    [InlineData(1_799_999_985_040)]
    public void Formats_consecutive_times(long startMs)
    {
        var times = Enumerable.Range(0, 30).Select(second => startMs + (second * 1000L)).ToArray();
        var series = new PromQLSeries
        {
            TimesMs = ByteString.CopyFrom(MemoryMarshal.AsBytes(times.AsSpan())),
            Values = ByteString.CopyFrom(new byte[times.Length * sizeof(double)]),
        };
        var output = new ArrayBufferWriter<byte>();

        Assert.Single(new PrometheusJsonWriter(output).Write(
            new PromQLRequest { Operation = PromQLOperation.Evaluate }, new() { Type = PromQLResultType.Matrix, Series = { series } }));

        var points = JsonNode.Parse(output.WrittenSpan)!["data"]!["result"]![0]!["values"]!.AsArray();
        Assert.Equal(times, points.Select(point => (long)((decimal)point![0]! * 1000)));
    }

    [Fact]
    public void Stored_decimals_are_exact_and_other_values_keep_fourteen_digits()
    {
        var random = new Random(1);
        for (var i = 0; i < 100_000; i++)
        {
            var stored = random.NextInt64((long)Math.Pow(10, random.Next(1, 16))) / Math.Pow(10, random.Next(13));
            Assert.Equal(stored, double.Parse(PrometheusJsonWriter.FormatValue(stored), CultureInfo.InvariantCulture));
            var computed = (random.NextDouble() - 0.5) * Math.Pow(10, random.Next(-10, 20));
            Assert.Equal(1, double.Parse(PrometheusJsonWriter.FormatValue(computed), CultureInfo.InvariantCulture) / computed, 1e-14);
        }
    }
}
