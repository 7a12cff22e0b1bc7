using ClusterMonitor.Seed.Checks.Places;
using ClusterMonitor.Seed.Checks.Reading;

namespace ClusterMonitor.Seed.Checks;

/// <summary>
/// Checks that somebody tries now: each of their places runs them once, and the asker gets the results when all are there, or when the time
/// is over. Pure.
/// </summary>
internal sealed class CheckTrials
{
    /// <summary>Time for the way there and back, in addition to the check's own.</summary>
    private const long WayMs = 3_000;

    private readonly Dictionary<string, Trial> _trials = new(StringComparer.Ordinal);
    private int _last;

    /// <summary>The checks to run, and their places.</summary>
    public IEnumerable<(CheckTask Task, IReadOnlyList<ProbeLocation> Places)> Tasks => _trials.Values.Select(t => (t.Task, t.Places));

    public void Begin(Check check, IReadOnlyList<ProbeLocation> places, Action<CheckTried> answer, ClockReading now)
    {
        var task = new CheckTask(check.Task) { Check = $"{check.Name}?{++_last}", Once = true }; // no check of the file can be called so
        _trials.Add(task.Check, new Trial(task, places, answer, now.MonoMs + task.TimeoutMs + WayMs));
    }

    public void Take(ChecksSeen seen)
    {
        foreach (var result in seen.Results)
        {
            if (_trials.TryGetValue(result.Check, out var trial))
            {
                trial.Seen[seen.NodeId] = result;
            }
        }
    }

    /// <summary>Answers those whose time has come. True when any ended: agents can forget them.</summary>
    public bool Pass(ClockReading now)
    {
        var over = _trials.Values.Where(t => now.MonoMs >= t.UntilMonoMs || t.Places.All(p => t.Seen.ContainsKey(p.NodeId))).ToList();
        foreach (var trial in over)
        {
            _trials.Remove(trial.Task.Check);
            var places = trial.Places.OrderBy(p => p.Name, StringComparer.Ordinal).Select(p => new PlaceSeen
            {
                NodeId = p.NodeId,
                Node = p.Name,
                Last = trial.Seen.GetValueOrDefault(p.NodeId),
                Says = trial.Seen.GetValueOrDefault(p.NodeId)?.Outcome switch
                {
                    CheckOutcome.Good => PlaceSays.Good,
                    CheckOutcome.Bad => PlaceSays.Bad,
                    CheckOutcome.NotDone => PlaceSays.NotDone,
                    _ => PlaceSays.Nothing,
                },
            });
            trial.Answer(new CheckTried { Places = { places } });
        }

        return over.Count > 0;
    }

    private sealed record Trial(CheckTask Task, IReadOnlyList<ProbeLocation> Places, Action<CheckTried> Answer, long UntilMonoMs)
    {
        public Dictionary<string, CheckResult> Seen { get; } = new(StringComparer.Ordinal);
    }
}
