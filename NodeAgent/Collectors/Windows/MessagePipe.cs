using System.IO.Pipes;
using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace ClusterMonitor.NodeAgent.Collectors.Windows;

/// <summary>A named pipe that accepts messages from all local users, one message per connection.</summary>
[SupportedOSPlatform("windows")]
internal sealed class MessagePipe : IDisposable
{
    /// <summary>Prevents an idle client from blocking other clients.</summary>
    private static readonly TimeSpan IoTimeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopCts = new();

    /// <param name="socketPath">
    /// The equivalent Linux socket path. For example, <c>/run/clustermonitor/jobs</c> maps to the pipe <c>clustermonitor-jobs</c>.
    /// </param>
    /// <exception cref="IOException">The pipe is in use by another agent.</exception>
    public MessagePipe(string socketPath, int maxBytes, Action<ReadOnlyMemory<byte>> onMessage) =>
        _ = ReceiveAsync(GetPipeName(socketPath), CreateServer(GetPipeName(socketPath)), new byte[maxBytes + 1], onMessage);

    public static bool TrySend(string socketPath, byte[] message)
    {
        try
        {
            using var pipe = new NamedPipeClientStream(".", GetPipeName(socketPath), PipeDirection.Out);
            pipe.Connect(IoTimeout);
            pipe.Write(message);
            return true;
        }
        catch (Exception e) when (e is IOException or TimeoutException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    public void Dispose() => _stopCts.Cancel();

    private static string GetPipeName(string socketPath) => socketPath.Replace("/run/", "", StringComparison.Ordinal).Replace('/', '-');

    private static NamedPipeServerStream CreateServer(string name)
    {
        var security = new PipeSecurity();
        security.AddAccessRule(new PipeAccessRule(
            new SecurityIdentifier(WellKnownSidType.WorldSid, null), PipeAccessRights.ReadWrite, AccessControlType.Allow));
        security.AddAccessRule(new PipeAccessRule(
            WindowsIdentity.GetCurrent().User!, PipeAccessRights.FullControl, AccessControlType.Allow));
        try
        {
            return NamedPipeServerStreamAcl.Create(
                name, PipeDirection.In, 1, PipeTransmissionMode.Byte, PipeOptions.Asynchronous, 0, 0, security);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException("the pipe is in use by another agent on this host", e);
        }
    }

    private async Task ReceiveAsync(string name, NamedPipeServerStream initialPipe, byte[] buffer, Action<ReadOnlyMemory<byte>> onMessage)
    {
        for (var pipe = initialPipe; ; pipe = CreateServer(name))
        {
            using (pipe)
            {
                try
                {
                    await pipe.WaitForConnectionAsync(_stopCts.Token).ConfigureAwait(false);
                    using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(_stopCts.Token);
                    timeoutCts.CancelAfter(IoTimeout);
                    var length = await pipe.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, timeoutCts.Token)
                        .ConfigureAwait(false);
                    onMessage(buffer.AsMemory(0, length));
                }
                catch (OperationCanceledException) when (_stopCts.IsCancellationRequested)
                {
                    return;
                }
                catch (Exception e) when (e is IOException or OperationCanceledException)
                {
                    // The client disconnected or timed out.
                }
            }
        }
    }
}
