using System.Net;
using System.Net.Sockets;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>
/// Runs checks with the agent's prober. By default, every name resolves to loopback and TCP connections are limited to loopback.
/// </summary>
internal static class ProbeHelpers
{
    private static readonly CheckPermissions AllowAll = new(EgressPolicy.AllowAll, new Dictionary<string, string>());

    public static CheckTask CreateTask(CheckKind kind, string target, Action<CheckTask>? configure = null)
    {
        var task = new CheckTask { Check = "web", Revision = 3, Kind = kind, Target = target, IntervalMs = 10_000, TimeoutMs = 60_000 };
        configure?.Invoke(task);
        return task;
    }

    public static CheckTask CreateHttpTask(string url, Action<HttpOptions>? configure = null) => CreateTask(CheckKind.Http, url, t =>
    {
        t.Http = new HttpOptions();
        configure?.Invoke(t.Http);
    });

    public static Task<CheckResult> ProbeAsync(
        CheckTask task, CheckPermissions? permissions = null, Func<string, IPAddress[]>? resolver = null, params string[] caFiles) =>
        CreateProber(permissions, resolver, caFiles).ProbeAsync(task);

    public static Task<CheckResult> ProbeWithConnectorAsync(CheckTask task, Func<string, IPAddress[]> resolver, TcpConnector connector) =>
        CreateProber(AllowAll, resolver, connector, []).ProbeAsync(task);

    public static ProbeDispatcher CreateProber(
        CheckPermissions? permissions = null, Func<string, IPAddress[]>? resolver = null, params string[] caFiles) =>
        CreateProber(permissions ?? AllowAll, resolver ?? (_ => [IPAddress.Loopback]), ConnectToLoopbackAsync, caFiles);

    public static ProbeDispatcher CreateProber(TimeProvider time, string rdapBootstrapUrl = "", CheckPermissions? allowed = null) => new(
        allowed ?? AllowAll,
        new SystemHostResolver(_ => [IPAddress.Loopback]),
        new TrustedRootStore(),
        new LinuxMachine("", time),
        time,
        new FailureLog(_ => { }),
        ConnectToLoopbackAsync,
        rdapBootstrapUrl);

    /// <summary>Rejects other addresses before opening a socket, so that tests stay local even if the egress policy regresses.</summary>
    public static Task<Socket> ConnectToLoopbackAsync(IPEndPoint endpoint, CancellationToken cancellationToken) =>
        IPAddress.IsLoopback(endpoint.Address)
            ? ProbeDialer.DialAsync(endpoint, cancellationToken)
            : Task.FromException<Socket>(new InvalidOperationException($"Unexpected connection attempt to {endpoint}."));

    public static Task<CheckResult> ProbeHttpAsync(string url, Action<HttpOptions>? configure = null) =>
        ProbeAsync(CreateHttpTask(url, configure));

    /// <summary>Runs a check that times out while it reads a body that never ends.</summary>
    /// <param name="prefix">The status line, the headers and the start of the body.</param>
    /// <param name="writeRemainder">Runs once the check is reading the body.</param>
    public static async Task<CheckResult> ProbeEndlessBodyAsync(
        string prefix, string expectedText, Func<Stream, CancellationToken, Task> writeRemainder)
    {
        var readingBody = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = LoopbackServer.StreamResponse(prefix, async (stream, cancellationToken) =>
        {
            // The padding exceeds the socket buffers, so it can be written only while the check reads it.
            var padding = Encoding.ASCII.GetBytes(new string('.', 64 * 1024));
            ((NetworkStream)stream).Socket.SendBufferSize = padding.Length;
            for (var written = 0; written < HttpBodyValidator.MaxBodyBytes / 2; written += padding.Length)
            {
                await stream.WriteAsync(padding, cancellationToken);
            }

            readingBody.SetResult();
            await writeRemainder(stream, cancellationToken);
        });
        var task = CreateHttpTask(server.Url, http => http.Text = expectedText);
        var timeout = new DeferredTimeout(task);
        var probe = CreateProber(timeout).ProbeAsync(task);
        if (await Task.WhenAny(readingBody.Task, probe) == readingBody.Task)
        {
            timeout.ExpireAfter(TimeSpan.FromMilliseconds(300));
        }

        return await probe.WaitAsync(TimeSpan.FromSeconds(30));
    }

    public static Task<CheckResult> AssertPassedAsync(this Task<CheckResult> probe, string reason = "") =>
        probe.AssertOutcomeAsync(CheckOutcome.Passed, reason);

    public static Task<CheckResult> AssertFailedAsync(this Task<CheckResult> probe, string reason) =>
        probe.AssertOutcomeAsync(CheckOutcome.Failed, reason);

    public static Task<CheckResult> AssertSkippedAsync(this Task<CheckResult> probe, string reason) =>
        probe.AssertOutcomeAsync(CheckOutcome.NotRun, reason);

    public static async Task<CheckResult> AssertOutcomeAsync(this Task<CheckResult> probe, CheckOutcome outcome, string reason)
    {
        var result = await probe;
        Assert.Equal((outcome, reason), (result.Outcome, result.Reason));
        return result;
    }

    private static ProbeDispatcher CreateProber(
        CheckPermissions permissions, Func<string, IPAddress[]> resolver, TcpConnector connector, string[] caFiles) => new(
            permissions,
            new SystemHostResolver(resolver),
            new TrustedRootStore(caFiles),
            new LinuxMachine("", TimeProvider.System),
            TimeProvider.System,
            new FailureLog(_ => { }),
            connector);
}
