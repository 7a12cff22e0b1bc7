using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Actions;

/// <summary>
/// Does what operators ask for, by the <see cref="HelperServer">helper</see>, which knows what the owner of the machine allows. What was
/// begun goes on when the link to the seed is cut; the seed asks for its outcome later.
/// </summary>
internal sealed class ActionRuns(HelperClient helper, TimeProvider time)
{
    /// <summary>Shorter than the patience of a seed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(10);

    /// <summary>Seeds see the same samples, so their alerts fire at almost the same time.</summary>
    private static readonly TimeSpan SameRepair = TimeSpan.FromSeconds(10);

    private const int Most = 50;

    private const int MaxFinishedRuns = 500;

    /// <summary>For the output of all runs together. It holds a log of 10,000 lines of 300 characters.</summary>
    private const long MaxBufferedBytes = 8 << 20;

    private readonly ActionTickets _tickets = new(time);
    private readonly Dictionary<ulong, ActionRun> _runs = [];
    private ITimer? _pruneTimer;

    public async Task<ActionAnswered> AnswerAsync(ActionAsked asked)
    {
        try
        {
            return asked.RequestCase switch
            {
                ActionAsked.RequestOneofCase.List => new ActionAnswered { Allowed = await ListAsync().ConfigureAwait(false) },
                ActionAsked.RequestOneofCase.Begin => new ActionAnswered
                {
                    Output = await BeginAsync(asked.Begin.Ticket, asked.Begin.Action).ConfigureAwait(false),
                },
                ActionAsked.RequestOneofCase.Next => new ActionAnswered
                {
                    Output = await Find(asked.Next.Id).ReadAsync(asked.Next.After, Patience).ConfigureAwait(false),
                },
                ActionAsked.RequestOneofCase.Stop => new ActionAnswered { Output = await StopAsync(asked.Stop.Id).ConfigureAwait(false) },
                _ => new ActionAnswered { Refused = "its agent is of an older version and can't do this: upgrade it" },
            };
        }
        catch (IOException e)
        {
            return new ActionAnswered { Refused = e.Message };
        }
    }

    private async Task<ActionsAllowed> ListAsync()
    {
        var allowed = new ActionsAllowed { Ticket = _tickets.Issue() };
        if (!helper.IsThere)
        {
            allowed.Problem = "this machine allows no actions: they need the helper of the agent's package for Linux";
            return allowed;
        }

        try
        {
            var lines = (await helper.AskAsync(HelperCatalog.ListActions).ConfigureAwait(false))
                .Select(line => line.Split('\t'))
                .Where(fields => fields.Length >= 3)
                .Select(fields => new AllowedAction { Verb = fields[0], Target = fields[1], State = fields[2] })
                .ToList();
            allowed.Actions.Add(lines.Where(line => line.Verb.Length > 0));
            allowed.Problem = lines.Count > 0
                ? string.Join("; ", lines.Where(line => line.Verb.Length == 0).Select(line => line.State))
                : $"this machine allows no actions: its owner can set {ActionRights.Key}";
        }
        catch (IOException e)
        {
            allowed.Problem = e.Message;
        }

        return allowed;
    }

    private async Task<ActionOutput> BeginAsync(ulong ticket, DoAction action)
    {
        ActionRun run;
        bool isNew;
        lock (_runs)
        {
            if (!_tickets.Use(ticket))
            {
                throw new IOException("it arrived too late, so it was not begun");
            }

            Prune();
            var twin = _runs.Values.FirstOrDefault(r => IsSameRepair(r, action));
            isNew = twin is null;
            run = twin ?? New(action);
            if (!_runs.TryAdd(action.Ticket, run))
            {
                throw new IOException("it was begun before");
            }
        }

        if (isNew)
        {
            _ = RunAsync(run);
        }

        return await run.ReadAsync(0, Patience).ConfigureAwait(false);
    }

    /// <summary>Seeds that are cut off from each other both act by the same rule: the second one gets the outcome of the first.</summary>
    private bool IsSameRepair(ActionRun run, DoAction action) =>
        action.Alert.Length > 0 && action.Who.StartsWith("rule ", StringComparison.Ordinal) && run.Action.Who == action.Who
            && run.Action.Verb == action.Verb && run.Action.Target == action.Target && time.GetElapsedTime(run.BegunAt) < SameRepair;

    private ActionRun New(DoAction action)
    {
        var open = _runs.Values.Where(r => !r.HasEnded).ToList();
        if (open.Find(r => !r.IsLog && action.Verb != ActionVerbs.Log && TargetOf(r.Action) == TargetOf(action)) is { Action: var other })
        {
            throw new IOException($"{other.Who} has begun another action on it: {other.Verb} {other.Target}");
        }

        if (open.Count >= Most)
        {
            throw new IOException($"{Most} actions are going on here: wait for one of them");
        }

        return action.Verb == ActionVerbs.End && action.Target == Environment.ProcessId.ToString(CultureInfo.InvariantCulture)
            ? throw new IOException("that is the agent, which would have to end itself")
            : new ActionRun(action, time);
    }

    /// <summary>Identifies the target: <c>nginx</c> and <c>nginx.service</c> are one unit, and a command of that name is not.</summary>
    private static string TargetOf(DoAction action) =>
        !ActionVerbs.OfTargets.Contains(action.Verb) ? $"{action.Verb} {action.Target}"
        : ActionRights.IsContainer(action.Target) ? action.Target
        : ActionRights.UnitName(action.Target);

    /// <summary>Removes finished runs that have expired or exceed their limit.</summary>
    private void Prune()
    {
        lock (_runs)
        {
            // The seed may still need the outcome of an action, so logs go first.
            var finished = _runs.Where(r => r.Value.HasEnded).OrderBy(r => r.Value.IsLog).ThenByDescending(r => r.Value.AskedAt).ToList();
            foreach (var old in finished.Where((r, index) => index >= MaxFinishedRuns || time.GetElapsedTime(r.Value.AskedAt) > Kept))
            {
                _runs.Remove(old.Key);
            }
        }
    }

    /// <summary>Drops abandoned output first, then half of the largest buffer, so that a flood doesn't evict other runs.</summary>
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
            var task = run.IsLog ? HelperCatalog.ReadLog : HelperCatalog.Act;
            var last = "";
            await foreach (var line in helper.FollowAsync(task, ActionRequest.Of(run.Action).Words(), run.Stop.Token).ConfigureAwait(false))
            {
                if (line.StartsWith(RunActionTask.Output))
                {
                    run.Print(line[1..]);
                    EnforceBufferLimit();
                }
                else
                {
                    last = line;
                }
            }

            if (last.Split(' ', 2) is [var code, var text] && int.TryParse(code, CultureInfo.InvariantCulture, out var exitCode))
            {
                run.End(exitCode, text);
            }
            else
            {
                run.End(1, "the helper did not say how it ended: are agent and helper of the same version?");
            }
        }
        catch (OperationCanceledException)
        {
            run.End(0, "ended");
        }
        catch (IOException e)
        {
            run.End(1, (e as HelperException)?.Why ?? e.Message);
        }

        lock (_runs)
        {
            _pruneTimer ??= time.CreateTimer(_ => Prune(), null, Kept, Kept);
        }
    }

    private async Task<ActionOutput> StopAsync(ulong id)
    {
        var run = Find(id);
        if (run.IsLog)
        {
            await run.Stop.CancelAsync().ConfigureAwait(false);
        }

        return await run.ReadAsync(-1, Patience).ConfigureAwait(false);
    }

    private ActionRun Find(ulong id)
    {
        lock (_runs)
        {
            return _runs.GetValueOrDefault(id) ?? throw new IOException("it was not begun here, or has ended long ago");
        }
    }
}
