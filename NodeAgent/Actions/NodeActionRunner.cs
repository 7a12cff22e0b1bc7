using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Actions;

/// <summary>
/// Runs operator actions through the <see cref="HelperServer">helper</see>, which enforces the node's allowlist. A started action continues
/// if the link to the seed drops, and the seed requests the result later.
/// </summary>
internal sealed class NodeActionRunner(HelperClient helper, TimeProvider timeProvider)
{
    /// <summary>The long-poll timeout, which must be shorter than the seed's request timeout.</summary>
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);

    /// <summary>
    /// The window in which identical remediations are treated as duplicates. All seeds receive the same samples, so their alerts fire at
    /// almost the same time.
    /// </summary>
    private static readonly TimeSpan RemediationDedupWindow = TimeSpan.FromSeconds(10);

    private const int MaxConcurrentRuns = 50;

    private const int MaxFinishedRuns = 500;

    /// <summary>The output limit across all runs. It is large enough for a log of 10,000 lines of 300 characters each.</summary>
    private const long MaxBufferedBytes = 8 << 20;

    private readonly ActionTicketStore _tickets = new(timeProvider);
    private readonly Dictionary<ulong, ActionRun> _runs = [];
    private readonly LogSearchRunner _logs = new(helper, timeProvider);
    private ITimer? _pruneTimer;

    public DiskScanRunner? DiskScans { get; init; }

    public async Task<AgentActionResponse> HandleRequestAsync(AgentActionRequest request)
    {
        try
        {
            return request.RequestCase switch
            {
                AgentActionRequest.RequestOneofCase.List => new AgentActionResponse { Allowed = await ListAsync().ConfigureAwait(false) },
                AgentActionRequest.RequestOneofCase.Begin => new AgentActionResponse
                {
                    Output = await StartAsync(request.Begin.Ticket, request.Begin.Action).ConfigureAwait(false),
                },
                AgentActionRequest.RequestOneofCase.Next => new AgentActionResponse
                {
                    Output = await GetRun(request.Next.Id).ReadAsync(request.Next.After, PollTimeout).ConfigureAwait(false),
                },
                AgentActionRequest.RequestOneofCase.Stop =>
                    new AgentActionResponse { Output = await StopAsync(request.Stop.Id).ConfigureAwait(false) },
                AgentActionRequest.RequestOneofCase.LogSearch =>
                    new AgentActionResponse { Logs = await _logs.SearchAsync(request.LogSearch).ConfigureAwait(false) },
                AgentActionRequest.RequestOneofCase.LogPoll =>
                    new AgentActionResponse { Logs = await _logs.PollAsync(request.LogPoll).ConfigureAwait(false) },
                AgentActionRequest.RequestOneofCase.DiskUsage when DiskScans is not null =>
                    new AgentActionResponse { DiskUsage = DiskScans.Handle(request.DiskUsage) },
                _ => new AgentActionResponse { Refused = "the agent does not support this request; upgrade the agent" },
            };
        }
        catch (IOException e)
        {
            return new AgentActionResponse { Refused = e.Message };
        }
    }

    private async Task<AllowedActions> ListAsync()
    {
        var allowed = new AllowedActions { Ticket = _tickets.Issue() };
        if (!helper.IsAvailable)
        {
            allowed.Problem = "actions are unavailable; install the helper from the agent's Linux package";
            allowed.LogsDenied = true;
            return allowed;
        }

        try
        {
            var response = await helper.RequestAsync(HelperCatalog.ListActionsTaskName).ConfigureAwait(false);
            allowed.LogsDenied = response.Contains(ListActionsTask.NoLogsLine);
            var lines = response
                .Select(line => line.Split('\t'))
                .Where(fields => fields.Length >= 3)
                .Select(fields => new AllowedAction { Verb = fields[0], Target = fields[1], State = fields[2] })
                .ToList();
            allowed.Actions.Add(lines.Where(line => line.Verb.Length > 0));
            allowed.Problem = lines.Count > 0
                ? string.Join("; ", lines.Where(line => line.Verb.Length == 0).Select(line => line.State))
                : $"no actions are allowed on this node; set {ActionPermissions.ConfigKey} to enable them";
        }
        catch (IOException e)
        {
            allowed.Problem = e.Message;
        }

        return allowed;
    }

    private async Task<ActionOutput> StartAsync(ulong ticket, RunAction action)
    {
        ActionRun run;
        bool isNew;
        lock (_runs)
        {
            if (!_tickets.TryRedeem(ticket))
            {
                throw new IOException("the request expired before the action could start");
            }

            Prune();
            var duplicate = _runs.Values.FirstOrDefault(r => IsDuplicateRemediation(r, action));
            isNew = duplicate is null;
            run = duplicate ?? CreateRun(action);
            if (!_runs.TryAdd(action.Ticket, run))
            {
                throw new IOException("the action has already been started");
            }
        }

        if (isNew)
        {
            _ = RunAsync(run);
        }

        return await run.ReadAsync(0, PollTimeout).ConfigureAwait(false);
    }

    /// <summary>
    /// Determines whether another seed has already triggered the same remediation from the same rule, which can happen during a network
    /// partition. The second seed receives the result of the first run.
    /// </summary>
    private bool IsDuplicateRemediation(ActionRun run, RunAction action) =>
        action.Alert.Length > 0 && action.User.StartsWith("rule ", StringComparison.Ordinal) && run.Action.User == action.User
            && run.Action.Verb == action.Verb && run.Action.Target == action.Target
            && timeProvider.GetElapsedTime(run.StartTimestamp) < RemediationDedupWindow;

    private ActionRun CreateRun(RunAction action)
    {
        var activeRuns = _runs.Values.Where(r => !r.IsCompleted).ToList();
        if (activeRuns.Find(r =>
            !r.IsLogStream && action.Verb != ActionNames.Log
                && GetTargetKey(r.Action) == GetTargetKey(action)) is { Action: var conflicting })
        {
            throw new IOException(
                $"another action by {conflicting.User} is in progress on this target: "
                    + $"{ActionVerbs.ToName(conflicting.Verb)} {conflicting.Target}");
        }

        if (activeRuns.Count >= MaxConcurrentRuns)
        {
            throw new IOException($"too many concurrent actions (limit {MaxConcurrentRuns}); wait for one to finish");
        }

        return action.Verb == ActionNames.Kill && action.Target == Environment.ProcessId.ToString(CultureInfo.InvariantCulture)
            ? throw new IOException("cannot kill the agent's own process")
            : new ActionRun(action, timeProvider);
    }

    /// <summary>
    /// Returns a key that identifies the action's target. The unit names <c>nginx</c> and <c>nginx.service</c> have the same key, but a
    /// command named <c>nginx</c> has a different key.
    /// </summary>
    private static string GetTargetKey(RunAction action) =>
        !ActionNames.WorkloadActions.Contains(action.Verb) ? $"{action.Verb} {action.Target}"
        : ActionPermissions.IsContainer(action.Target) ? action.Target
        : ActionPermissions.NormalizeUnitName(action.Target);

    /// <summary>Removes completed runs that have expired or exceed the retention limit.</summary>
    private void Prune()
    {
        lock (_runs)
        {
            // Evict log requests first, because the seed may still need the result of an action.
            var finished = _runs.Where(r => r.Value.IsCompleted).OrderBy(r => r.Value.IsLogStream)
                .ThenByDescending(r => r.Value.LastReadTimestamp)
                .ToList();
            foreach (var expired in finished.Where(
                (r, index) => index >= MaxFinishedRuns || timeProvider.GetElapsedTime(r.Value.LastReadTimestamp) > Retention))
            {
                _runs.Remove(expired.Key);
            }
        }
    }

    /// <summary>
    /// Drops the output of abandoned runs first, and then halves the largest buffer. This prevents one noisy run from evicting the output
    /// of other runs.
    /// </summary>
    private void EnforceBufferLimit()
    {
        lock (_runs)
        {
            while (_runs.Values.Sum(r => r.BufferedBytes) > MaxBufferedBytes)
            {
                var victim = _runs.Values.MaxBy(r => (r.IsAbandoned && r.BufferedBytes > 0, r.BufferedBytes))!;
                victim.ShrinkTo(victim.IsAbandoned ? 0 : victim.BufferedBytes / 2);
            }
        }
    }

    private async Task RunAsync(ActionRun run)
    {
        try
        {
            var task = run.IsLogStream ? HelperCatalog.ReadLogTaskName : HelperCatalog.RunActionTaskName;
            var statusLine = "";
            await foreach (var line in helper.StreamAsync(task, ActionRequest.FromMessage(run.Action).ToArguments(), run.StopSource.Token)
                .ConfigureAwait(false))
            {
                if (line.StartsWith(RunActionTask.OutputPrefix))
                {
                    run.AppendLine(line[1..]);
                    EnforceBufferLimit();
                }
                else
                {
                    statusLine = line;
                }
            }

            if (statusLine.Split(' ', 2) is [var code, var text] && int.TryParse(code, CultureInfo.InvariantCulture, out var exitCode))
            {
                run.Complete(exitCode, text, kind: ActionEndKind.Exited);
            }
            else
            {
                run.Complete(1, "the helper did not return an exit status; check that the agent and helper versions match");
            }
        }
        catch (OperationCanceledException)
        {
            run.Complete(0, "stopped");
        }
        catch (IOException e)
        {
            run.Complete(1, (e as HelperException)?.Reason ?? e.Message, e is HelperException { IsRejection: true });
        }

        lock (_runs)
        {
            _pruneTimer ??= timeProvider.CreateTimer(_ => Prune(), null, Retention, Retention);
        }
    }

    private async Task<ActionOutput> StopAsync(ulong id)
    {
        var run = GetRun(id);
        if (run.IsLogStream)
        {
            await run.StopSource.CancelAsync().ConfigureAwait(false);
        }

        return await run.ReadAsync(-1, PollTimeout).ConfigureAwait(false);
    }

    private ActionRun GetRun(ulong id)
    {
        lock (_runs)
        {
            return _runs.GetValueOrDefault(id)
                ?? throw new IOException("action not found; it was never started on this node or has expired");
        }
    }
}
