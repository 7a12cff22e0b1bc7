using System.Diagnostics;

namespace ClusterMonitor.EndToEnd.Harness;

/// <summary>Polls until a condition is met, and reports the last observed value on timeout.</summary>
internal static class Wait
{
    /// <summary>The timeout is long because an operation that normally takes a second can take minutes on a busy host.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(3);

    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(1);

    public static Task<T> ForAsync<T>(string description, Func<T> probe, Func<T, bool> predicate, Func<string>? transcript = null) =>
        PollAsync(description, () => Task.FromResult(probe()), predicate, transcript, MinInterval);

    /// <summary>
    /// Reruns a command until it succeeds and returns its standard output. Commands that query the seed can time out on a busy host.
    /// </summary>
    public static async Task<string> ForSuccessAsync(Func<Task<ProgramResult>> run) =>
        (await ForAsync("the command succeeds", run, e => e.ExitCode == 0)).Out;

    /// <summary>Polls less often as time passes, because the probe competes for CPU time with the programs under test.</summary>
    public static Task<T> ForAsync<T>(string description, Func<Task<T>> probe, Func<T, bool> predicate, Func<string>? transcript = null) =>
        PollAsync(description, probe, predicate, transcript, MaxInterval);

    private static async Task<T> PollAsync<T>(
        string description, Func<Task<T>> probe, Func<T, bool> predicate, Func<string>? transcript, TimeSpan maxInterval)
    {
        var stopwatch = Stopwatch.StartNew();
        using var pollTimer = new PeriodicTimer(MinInterval);
        while (true)
        {
            var value = await probe();
            if (predicate(value))
            {
                return value;
            }

            if (stopwatch.Elapsed > DefaultTimeout)
            {
                throw new TimeoutException(
                    $"Timed out after {DefaultTimeout.TotalSeconds} s waiting for: {description}. Last value: "
                        + $"{value}\n{transcript?.Invoke()}");
            }

            pollTimer.Period = TimeSpan.FromTicks(Math.Clamp(stopwatch.Elapsed.Ticks / 4, MinInterval.Ticks, maxInterval.Ticks));
            await pollTimer.WaitForNextTickAsync();
        }
    }
}
