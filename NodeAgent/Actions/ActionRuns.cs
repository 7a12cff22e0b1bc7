using ClusterMonitor.NodeAgent.Helper;
using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Actions;

/// <summary>
/// Does what operators ask for, by the <see cref="HelperDoor">helper</see>, which knows what the owner of the machine allows. What was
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

    private readonly ActionTickets _tickets = new(time);
    private readonly Dictionary<ulong, ActionRun> _runs = [];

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

            foreach (var old in _runs.Where(r => r.Value.HasEnded && time.GetElapsedTime(r.Value.AskedAt) > Kept).ToList())
            {
                _runs.Remove(old.Key);
            }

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
        if (open.Find(r => !r.IsLog && action.Verb != ActionVerbs.Log && r.Action.Target == action.Target) is { Action: var other })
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

    private async Task RunAsync(ActionRun run)
    {
        try
        {
            var (task, last) = (run.IsLog ? HelperCatalog.ReadLog : HelperCatalog.Act, "");
            await foreach (var line in helper.FollowAsync(task, ActionOrder.Of(run.Action).Words(), run.Stop.Token).ConfigureAwait(false))
            {
                if (line.StartsWith(ActTask.Output))
                {
                    run.Print(line[1..]);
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
