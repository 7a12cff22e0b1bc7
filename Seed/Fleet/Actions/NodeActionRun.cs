using System.Text.RegularExpressions;
using ClusterMonitor.Client.Connection;
using ClusterMonitor.Seed.ControlPlane.Audit;

namespace ClusterMonitor.Seed.Fleet.Actions;

/// <summary>The seed services that a rollout depends on.</summary>
/// <param name="Send">Sends a request for one node to the <see cref="ActionCoordinator"/>, and returns its response.</param>
/// <param name="FindNode">Returns the current state of a node by its ID, or null if it is unknown.</param>
/// <param name="Audit">Records an event for a user.</param>
internal sealed record RolloutDependencies(
    Func<object, Task<object>> Send, Func<string, Task<FleetNode?>> FindNode, Action<string, AuditEvent> Audit, TimeProvider Clock);

/// <summary>Runs the action of a rollout on one node, and verifies that the node and the target are still up afterward.</summary>
/// <param name="command">The action, with the ID of the node.</param>
/// <param name="wait">How long the node may take to come back.</param>
internal sealed partial class NodeActionRun(RunAction command, TimeSpan wait, RolloutDependencies dependencies)
{
    /// <summary>A reboot or a crash begins only after the action has returned, so the node must keep reporting for this long.</summary>
    private const long SettleMs = 5_000;

    private const int MaxLines = 20;
    private const int SigtermExitCode = 128 + 15;

    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Each poll starts the helper on the node.</summary>
    private static readonly TimeSpan CommandPollInterval = TimeSpan.FromSeconds(1);

    /// <summary>The states of a container or systemd unit that exited after starting. Unit states have the form "ACTIVE (SUB)".</summary>
    private static readonly string[] CrashedStates = ["failed", "activating (auto-restart", "exited", "restarting", "dead"];

    /// <summary>Gets the pattern of the suffix that the agent's helper appends to a state.</summary>
    [GeneratedRegex(@", (\d+) automatic restart")]
    private static partial Regex RestartCountRegex { get; }

    /// <param name="onVerifying">Called when the action has ended.</param>
    public async Task<RolloutNode> RunAsync(Action onVerifying, CancellationToken cancellationToken)
    {
        var process = GetProcess(await dependencies.FindNode(command.Node).ConfigureAwait(false));
        var session = new ActionSession(command, dependencies.Clock);
        var hasRestarted = false;
        long? lostTimestamp = null;
        while (!hasRestarted && session.NextMessage is { } request)
        {
            cancellationToken.ThrowIfCancellationRequested();
            session.HandleResponse(await dependencies.Send(request).ConfigureAwait(false));

            // An agent that the action has restarted never reports the result.
            var node = await dependencies.FindNode(command.Node).ConfigureAwait(false);
            hasRestarted = session is { HasStarted: true, Result: null } && IsUp(node) && GetProcess(node) != process;
            lostTimestamp = IsUp(node) || session.NextMessage is null ? null : lostTimestamp ?? dependencies.Clock.GetTimestamp();
            if (lostTimestamp is { } timestamp && dependencies.Clock.GetElapsedTime(timestamp) > wait)
            {
                return Fail(FormatTimeout(), session);
            }
        }

        var result = session.Result;
        if (result is not null && WasInterrupted(result))
        {
            if (await WaitUntilStableAsync(cancellationToken).ConfigureAwait(false) is not { } node)
            {
                return Fail(FormatTimeout(), session);
            }

            hasRestarted = GetProcess(node) != process;
            if (hasRestarted)
            {
                result = null;
            }
        }

        if (!hasRestarted && result is not { ExitCode: 0 })
        {
            return Fail(result?.Text ?? session.Error, session);
        }

        // A command continues after it has restarted the agent, for example to upgrade other packages and then reboot.
        while (hasRestarted && command.Verb == "run" && await GetStateAsync().ConfigureAwait(false) == "running")
        {
            await Task.Delay(CommandPollInterval, dependencies.Clock, cancellationToken).ConfigureAwait(false);
        }

        onVerifying();
        if (await WaitUntilStableAsync(cancellationToken).ConfigureAwait(false) is not { } returned)
        {
            return Fail(FormatTimeout(), session);
        }

        if (command.Verb is "start" or "restart")
        {
            var state = await GetStateAsync().ConfigureAwait(false);
            if (state is null)
            {
                return Fail($"the node did not report the state of {command.Target} after the action", session);
            }

            if (HasCrashed(result?.Text, state))
            {
                return Fail($"{command.Target} did not stay up: {state}", session);
            }
        }

        var restart = $"the agent restarted with version {returned.Identity.AgentVersion}";
        return new RolloutNode
        {
            State = RolloutStates.Succeeded,
            Text = result is null ? $"{restart}, so the exit code is unknown"
                : GetProcess(returned) != process ? $"{result.Text}; {restart}"
                : result.Text,
        };
    }

    private static bool IsUp(FleetNode? node) => node is { Status.State: AvailabilityState.AvailabilityUp, Identity: not null };

    /// <summary>Identifies the agent process. An agent that stops with undelivered samples keeps its incarnation.</summary>
    private static (ulong? Incarnation, long? StartedMs) GetProcess(FleetNode? node) =>
        (node?.Identity?.Incarnation, node?.Identity?.StartedMs);

    private static long GetRestartCount(string state) =>
        long.TryParse(RestartCountRegex.Match(state).Groups[1].ValueSpan, CultureInfo.InvariantCulture, out var count) ? count : 0;

    private static RolloutNode Fail(string text, ActionSession session) => new()
    {
        State = RolloutStates.Failed,
        Text = text,
        Lines = { session.Lines.TakeLast(MaxLines).Select(FreeTextTruncator.Truncate) },
    };

    /// <summary>
    /// Returns whether a failure may have been caused by a reboot. A shutdown can terminate the helper or systemd-run before the agent,
    /// and the seed records an unknown result for an agent that is disconnected for a minute.
    /// </summary>
    private bool WasInterrupted(ActionEnd result) => result is { ExitCode: not 0, Rejected: false }
        && ActionResults.GetKind(result.Kind, result.Text) switch
        {
            ActionEndKind.Lost => true,
            ActionEndKind.Exited => command.Verb == "run" && result.ExitCode == SigtermExitCode,
            _ => command.Verb == "run",
        };

    /// <summary>
    /// A unit with Restart= is active for most of a crash loop, so only its restart count reveals the crash. A service that exits with
    /// code 0 becomes inactive, which is expected of a job that was started, but not of a service that was restarted.
    /// </summary>
    /// <param name="initialState">The state when the action ended, or null if it is unknown.</param>
    private bool HasCrashed(string? initialState, string state) =>
        CrashedStates.Any(prefix => state.StartsWith(prefix, StringComparison.Ordinal))
        || (initialState is not null && GetRestartCount(state) > GetRestartCount(initialState))
        || (command.Verb == "restart" && initialState == "active (running)" && state == "inactive (dead)");

    /// <summary>Returns the state of the target, or null if the node does not list it.</summary>
    private async Task<string?> GetStateAsync() =>
        (await dependencies.Send(new ActionsQuery { Node = command.Node }).ConfigureAwait(false) as AllowedActions)
            ?.Actions.FirstOrDefault(action => ActionSession.Matches(command, action))?.State;

    private string FormatTimeout() => $"the node did not come back within {Durations.Format((long)wait.TotalMilliseconds)}";

    /// <summary>Waits until one agent process has sent samples for <see cref="SettleMs"/>. Returns null on a timeout.</summary>
    private async Task<FleetNode?> WaitUntilStableAsync(CancellationToken cancellationToken)
    {
        var start = dependencies.Clock.GetTimestamp();
        FleetNode? first = null;
        while (dependencies.Clock.GetElapsedTime(start) < wait + TimeSpan.FromMilliseconds(SettleMs))
        {
            var node = await dependencies.FindNode(command.Node).ConfigureAwait(false);
            if (!IsUp(node) || node!.Summary is not { TimeMs: > 0 })
            {
                first = null;
            }
            else if (first is null || GetProcess(first) != GetProcess(node) || node.Summary.TimeMs < first.Summary.TimeMs)
            {
                first = node.Clone();
            }
            else if (node.Summary.TimeMs - first.Summary.TimeMs >= SettleMs)
            {
                return node;
            }

            await Task.Delay(PollInterval, dependencies.Clock, cancellationToken).ConfigureAwait(false);
        }

        return null;
    }
}
