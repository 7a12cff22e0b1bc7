using System.Runtime.InteropServices;
using Google.Protobuf;

namespace ClusterMonitor.Client.Dtos;

/// <summary>Requests and reads PromQL results.</summary>
internal static class PromQLResults
{
    public const string BadData = "bad_data";
    public const string Execution = "execution";
    public const string Timeout = "timeout";
    public const string Unavailable = "unavailable";

    /// <summary>Exceeds the query timeout of the seed, whose error message is more helpful.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(40);

    /// <summary>Sends a request and joins the parts of a large result.</summary>
    /// <param name="ask">Sends a message to the seed, and throws if it is rejected.</param>
    public static async Task<PromQLResult> RequestAsync(PromQLRequest request, Func<IMessage, Task<IPromQLResponse>> ask)
    {
        var response = await ask(request).ConfigureAwait(false);
        if (response is PromQLResult result)
        {
            return result;
        }

        using var buffer = new MemoryStream();
        while (true)
        {
            var part = (PromQLResultPart)response;
            part.Data.WriteTo(buffer);
            if (part.Next == 0)
            {
                return PromQLResult.Parser.ParseFrom(buffer.GetBuffer().AsSpan(0, (int)buffer.Length));
            }

            response = await ask(new PromQLNextPart { Cursor = part.Next }).ConfigureAwait(false);
        }
    }

    public static ReadOnlySpan<long> GetTimesMs(this PromQLSeries series) => MemoryMarshal.Cast<byte, long>(series.TimesMs.Span);

    public static ReadOnlySpan<double> GetValues(this PromQLSeries series) => MemoryMarshal.Cast<byte, double>(series.Values.Span);

    public static Dictionary<string, string> GetLabels(this PromQLSeries series) =>
        series.Labels.Chunk(2).ToDictionary(pair => pair[0], pair => pair[^1], StringComparer.Ordinal);
}
