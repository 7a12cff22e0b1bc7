using System.Runtime.CompilerServices;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>The agent's side of a request to the helper; <see cref="HelperServer"/> describes it.</summary>
/// <param name="root">Mount point of the machine's root, without a slash at the end.</param>
internal sealed class HelperClient(string root, TimeProvider time)
{
    private const string SocketPath = "/run/clustermonitor-helper";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(70);

    /// <summary>Whether systemd listens for requests. It doesn't where the helper is not installed.</summary>
    public bool IsThere => File.Exists(root + SocketPath);

    /// <summary>The lines of the answer.</summary>
    /// <exception cref="IOException">The helper is not there, refused, or failed; the message is its own.</exception>
    public async Task<IReadOnlyList<string>> AskAsync(string task, params IEnumerable<string> arguments)
    {
        using var stop = new CancellationTokenSource(Patience, time);
        var lines = new List<string>();
        try
        {
            await foreach (var line in FollowAsync(task, arguments, stop.Token).ConfigureAwait(false))
            {
                lines.Add(line);
            }
        }
        catch (OperationCanceledException e)
        {
            throw new IOException($"the helper does not answer: {e.Message}", e);
        }

        return lines;
    }

    /// <summary>The lines of the answer as they come.</summary>
    /// <param name="stop">Hangs up, which ends the task and all that it has started.</param>
    /// <exception cref="IOException">The helper is not there, refused, or failed; the message is its own.</exception>
    public async IAsyncEnumerable<string> FollowAsync(
        string task, IEnumerable<string> arguments, [EnumeratorCancellation] CancellationToken stop)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(root + SocketPath), stop).ConfigureAwait(false);
        }
        catch (SocketException e)
        {
            var reason = IsThere ? e.Message : "it is not installed; it comes with the agent's package for Linux";
            throw new IOException($"the helper does not answer: {reason}", e);
        }

        using var stream = new NetworkStream(socket);
        var request = string.Join('\t', arguments.Prepend(task)) + "\n";
        await stream.WriteAsync(Encoding.UTF8.GetBytes(request), stop).ConfigureAwait(false);
        using var reader = new StreamReader(stream, Encoding.UTF8);
        while (await reader.ReadLineAsync(stop).ConfigureAwait(false) is { } line)
        {
            if (line == HelperServer.Done)
            {
                yield break;
            }

            yield return line.StartsWith(' ') ? line[1..] : throw new HelperException(line);
        }

        throw new IOException("the helper's answer was cut off: journalctl -u 'clustermonitor-helper@*' on its machine has the reason");
    }
}

/// <summary>The helper refused or failed.</summary>
/// <param name="line">The last of its answer: refused: WHY, or failed: WHY.</param>
internal sealed class HelperException(string line) : IOException($"the helper {line}")
{
    public string Why { get; } = line[(line.IndexOf(':', StringComparison.Ordinal) + 1)..].TrimStart();
}
