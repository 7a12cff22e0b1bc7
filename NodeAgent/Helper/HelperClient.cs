using System.Runtime.CompilerServices;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Sends requests from the agent to the privileged helper. See <see cref="HelperServer"/> for the protocol.</summary>
/// <param name="root">The mount point of the host root file system, without a trailing slash.</param>
internal sealed class HelperClient(string root, TimeProvider time)
{
    private const string SocketPath = "/run/clustermonitor-helper";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(70);

    // Requests can time out during boot, when the helper competes with other services for CPU and disk I/O.
    private static readonly TimeSpan StartupPeriod = TimeSpan.FromMinutes(5);

    private readonly long _createdAt = time.GetTimestamp();

    /// <summary>Gets whether the helper socket exists. The socket is absent if the helper is not installed.</summary>
    public bool IsAvailable => File.Exists(root + SocketPath);

    /// <summary>Gets the tasks that are refused without asking the helper.</summary>
    public IReadOnlyCollection<string> DisabledTasks { get; init; } = [];

    /// <summary>Runs a task and returns all response lines.</summary>
    /// <exception cref="IOException">The helper is unavailable, rejected the request, or failed.</exception>
    public Task<IReadOnlyList<string>> RequestAsync(string task, params IEnumerable<string> arguments) =>
        ReadResponseAsync(task, arguments, isInterruptible: true);

    /// <summary>Runs a task, retrying on timeout during the startup period. The task must have no side effects.</summary>
    /// <exception cref="IOException">The helper is unavailable, rejected the request, or failed.</exception>
    public async Task<IReadOnlyList<string>> RequestWithStartupRetriesAsync(string task, params IReadOnlyList<string> arguments)
    {
        while (true)
        {
            try
            {
                return await RequestAsync(task, arguments).ConfigureAwait(false);
            }
            catch (IOException e) when (IsTimeout(e) && time.GetElapsedTime(_createdAt) < StartupPeriod)
            {
                // Retry. Timeouts propagate to the caller once the startup period has elapsed.
            }
        }
    }

    /// <summary>
    /// Runs a task that can block in the kernel after its first response line. The timeout applies only to that line, because a blocked
    /// helper cannot be killed, and each retry would start another one.
    /// </summary>
    /// <exception cref="IOException">The helper is unavailable, rejected the request, or failed.</exception>
    public Task<IReadOnlyList<string>> RequestUninterruptibleAsync(string task, IEnumerable<string> arguments) =>
        ReadResponseAsync(task, arguments, isInterruptible: false);

    /// <summary>Runs a task and returns the response lines as they arrive.</summary>
    /// <param name="cancellationToken">Closes the connection, which cancels the task and its child processes.</param>
    /// <exception cref="IOException">The helper is unavailable, rejected the request, or failed.</exception>
    public async IAsyncEnumerable<string> StreamAsync(
        string task, IEnumerable<string> arguments, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (DisabledTasks.Contains(task))
        {
            throw new HelperException(HelperServer.FormatTaskRefusal(task));
        }

        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(root + SocketPath), cancellationToken).ConfigureAwait(false);
        }
        catch (SocketException e)
        {
            var reason = IsAvailable ? e.Message : "not installed; the helper is installed with the Linux services";
            throw new IOException($"cannot connect to the helper: {reason}", e);
        }

        using var stream = new NetworkStream(socket);
        var request = string.Join('\t', arguments.Prepend(task)) + "\n";
        await stream.WriteAsync(Encoding.UTF8.GetBytes(request), cancellationToken).ConfigureAwait(false);
        using var reader = new StreamReader(stream, Encoding.UTF8);
        while (await reader.ReadLineAsync(cancellationToken).ConfigureAwait(false) is { } responseLine)
        {
            if (responseLine == HelperServer.DoneStatus)
            {
                yield break;
            }

            yield return responseLine.StartsWith(' ') ? responseLine[1..] : throw new HelperException(responseLine);
        }

        throw new IOException("the helper response was truncated; run `journalctl -u 'clustermonitor-helper@*'` on the node for details");
    }

    private static bool IsTimeout(IOException error) =>
        error is HelperException { Reason: HelperServer.TimeoutReason } or { InnerException: OperationCanceledException };

    private async Task<IReadOnlyList<string>> ReadResponseAsync(string task, IEnumerable<string> arguments, bool isInterruptible)
    {
        using var timeoutCts = new CancellationTokenSource(RequestTimeout, time);
        var lines = new List<string>();
        try
        {
            await foreach (var responseLine in StreamAsync(task, arguments, timeoutCts.Token).ConfigureAwait(false))
            {
                lines.Add(responseLine);
                if (!isInterruptible)
                {
                    timeoutCts.CancelAfter(Timeout.InfiniteTimeSpan);
                }
            }
        }
        catch (OperationCanceledException e)
        {
            throw new IOException($"helper request timed out after {RequestTimeout.TotalSeconds}s", e);
        }

        return lines;
    }
}

/// <summary>The exception that is thrown when the helper rejects a request or the task fails.</summary>
/// <param name="responseLine">The last response line, in the format "refused: REASON" or "failed: REASON".</param>
internal sealed class HelperException(string responseLine) : IOException($"the helper {responseLine}")
{
    public string Reason { get; } = responseLine[(responseLine.IndexOf(':', StringComparison.Ordinal) + 1)..].TrimStart();

    public bool IsRejection { get; } = responseLine.StartsWith(HelperServer.RefusedPrefix, StringComparison.Ordinal);
}
