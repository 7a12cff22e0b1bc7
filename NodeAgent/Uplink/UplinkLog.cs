namespace ClusterMonitor.NodeAgent;

/// <summary>Logs each line once until a seed has accepted: one that is away for a day is logged once.</summary>
internal sealed class UplinkLog(ILoggingAdapter log)
{
    private const int MostLines = 50;

    private readonly HashSet<string> _said = new(StringComparer.Ordinal);

    public void Reset() => _said.Clear();

    public void Say(string text, bool warn = false)
    {
        if (_said.Count >= MostLines || !_said.Add(text))
        {
            return;
        }

        if (warn)
        {
            log.Warning("{Text}", text);
        }
        else
        {
            log.Info("{Text}", text);
        }
    }
}
