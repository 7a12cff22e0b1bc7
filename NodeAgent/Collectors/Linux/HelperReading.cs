using System.Text.Json;
using ClusterMonitor.NodeAgent.Helper;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// The helper's answer to one task, which is requested again after a while. Where the helper is not installed, or the owner of the machine
/// doesn't allow the task, there are no facts, and that is no fault.
/// </summary>
/// <param name="parse">Reads a line of the answer.</param>
/// <param name="askEvery">In ticks, which are seconds.</param>
internal sealed class HelperReading<T>(HelperClient helper, string task, Func<string, T> parse, int askEvery)
{
    private readonly BackgroundRead<(IReadOnlyList<T>? Facts, string? Fault)?> _reading =
        new(task, () => Ask(helper, task, parse), askEvery, goodFor: int.MaxValue);

    public long MeasuredAt => _reading.MeasuredAt;

    /// <summary>Null before the first answer; with a fault for people when the helper failed.</summary>
    public (IReadOnlyList<T>? Facts, string? Fault)? Newest(long tick) =>
        helper.IsThere ? _reading.Newest(tick) : (null, null);

    private static (IReadOnlyList<T>? Facts, string? Fault)? Ask(HelperClient helper, string task, Func<string, T> parse)
    {
        try
        {
            return ([.. helper.AskAsync(task).GetAwaiter().GetResult().Select(parse)], null);
        }
        catch (IOException e) when (e.Message.Contains(HelperServer.Refused, StringComparison.Ordinal))
        {
            return (null, null);
        }
        catch (Exception e) when (e is IOException or JsonException or InvalidOperationException or FormatException)
        {
            return (null, $"{task} ({e.Message})");
        }
    }
}
