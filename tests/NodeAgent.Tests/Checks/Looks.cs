using System.Net;

namespace ClusterMonitor.NodeAgent.Tests.Checks;

/// <summary>Looks as an agent would, with names that only the test knows.</summary>
internal static class Looks
{
    private static readonly CheckRights Anything = new(EgressPolicy.Any, new Dictionary<string, string>());

    public static CheckTask Task(CheckKind kind, string target, Action<CheckTask>? change = null)
    {
        var task = new CheckTask { Check = "web", Revision = 3, Kind = kind, Target = target, IntervalMs = 10_000, TimeoutMs = 60_000 };
        change?.Invoke(task);
        return task;
    }

    public static CheckTask Http(string url, Action<HttpExpected>? expected = null) => Task(CheckKind.Http, url, t =>
    {
        t.Http = new HttpExpected();
        expected?.Invoke(t.Http);
    });

    public static Task<CheckResult> LookAsync(
        CheckTask task, CheckRights? rights = null, Func<string, IPAddress[]>? names = null, params string[] authorities) =>
        Prober(rights, names, authorities).LookAsync(task);

    public static Prober Prober(CheckRights? rights = null, Func<string, IPAddress[]>? names = null, params string[] authorities) => new(
        rights ?? Anything,
        new NameLookup(names ?? (_ => [IPAddress.Loopback])),
        new TrustedRoots(authorities),
        new LinuxMachine("", TimeProvider.System),
        TimeProvider.System);

    public static Task<CheckResult> PageAsync(string url, Action<HttpExpected>? expected = null) => LookAsync(Http(url, expected));

    public static Task<CheckResult> IsGoodAsync(this Task<CheckResult> look, string reason = "") => look.IsAsync(CheckOutcome.Good, reason);

    public static Task<CheckResult> IsBadAsync(this Task<CheckResult> look, string reason) => look.IsAsync(CheckOutcome.Bad, reason);

    public static Task<CheckResult> IsNotDoneAsync(this Task<CheckResult> look, string reason) =>
        look.IsAsync(CheckOutcome.NotDone, reason);

    public static async Task<CheckResult> IsAsync(this Task<CheckResult> look, CheckOutcome outcome, string reason)
    {
        var result = await look;
        Assert.Equal((outcome, reason), (result.Outcome, result.Reason));
        return result;
    }
}
