using System.Diagnostics;

namespace ClusterMonitor.EndToEnd;

/// <summary>Polls until a condition is met, and reports the last observed value on timeout.</summary>
internal static class Wait
{
    /// <summary>The timeout is long because an operation that normally takes a second can take minutes on a busy host.</summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(3);

    public static Task<T> ForAsync<T>(string description, Func<T> probe, Func<T, bool> predicate, Func<string>? transcript = null) =>
        ForAsync(description, () => Task.FromResult(probe()), predicate, transcript);

    /// <summary>
    /// Reruns a command until it succeeds and returns its standard output. Commands that query the seed can time out on a busy host.
    /// </summary>
    public static async Task<string> ForSuccessAsync(Func<Task<ProgramResult>> run) =>
        (await ForAsync("the command succeeds", run, e => e.ExitCode == 0)).Out;

    public static async Task<T> ForAsync<T>(
        string description, Func<Task<T>> probe, Func<T, bool> predicate, Func<string>? transcript = null)
    {
        var stopwatch = Stopwatch.StartNew();
        using var pollTimer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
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

            await pollTimer.WaitForNextTickAsync();
        }
    }
}
