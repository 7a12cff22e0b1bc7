using System.Net;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>Runs checks with the agent's prober and a fake resolver that maps every name to loopback by default.</summary>
internal static class ProbeHelpers
{
    private static readonly CheckPermissions AllowAll = new(EgressPolicy.AllowAll, new Dictionary<string, string>());

    public static CheckTask CreateTask(CheckKind kind, string target, Action<CheckTask>? configure = null)
    {
        var task = new CheckTask { Check = "web", Revision = 3, Kind = kind, Target = target, IntervalMs = 10_000, TimeoutMs = 60_000 };
        configure?.Invoke(task);
        return task;
    }

    public static CheckTask CreateHttpTask(string url, Action<HttpExpected>? configure = null) => CreateTask(CheckKind.Http, url, t =>
    {
        t.Http = new HttpExpected();
        configure?.Invoke(t.Http);
    });

    public static Task<CheckResult> ProbeAsync(
        CheckTask task, CheckPermissions? permissions = null, Func<string, IPAddress[]>? resolver = null, params string[] caFiles) =>
        CreateProber(permissions, resolver, caFiles).ProbeAsync(task);

    public static Prober CreateProber(
        CheckPermissions? permissions = null, Func<string, IPAddress[]>? resolver = null, params string[] caFiles) => new(
            permissions ?? AllowAll,
            new SystemHostResolver(resolver ?? (_ => [IPAddress.Loopback])),
            new TrustedRoots(caFiles),
            new LinuxMachine("", TimeProvider.System),
            TimeProvider.System);

    public static Task<CheckResult> ProbeHttpAsync(string url, Action<HttpExpected>? configure = null) =>
        ProbeAsync(CreateHttpTask(url, configure));

    public static Task<CheckResult> AssertPassedAsync(this Task<CheckResult> probe, string reason = "") =>
        probe.AssertOutcomeAsync(CheckOutcome.Good, reason);

    public static Task<CheckResult> AssertFailedAsync(this Task<CheckResult> probe, string reason) =>
        probe.AssertOutcomeAsync(CheckOutcome.Bad, reason);

    public static Task<CheckResult> AssertSkippedAsync(this Task<CheckResult> probe, string reason) =>
        probe.AssertOutcomeAsync(CheckOutcome.NotDone, reason);

    public static async Task<CheckResult> AssertOutcomeAsync(this Task<CheckResult> probe, CheckOutcome outcome, string reason)
    {
        var result = await probe;
        Assert.Equal((outcome, reason), (result.Outcome, result.Reason));
        return result;
    }
}
