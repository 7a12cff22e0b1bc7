namespace ClusterMonitor.NodeAgent.Collectors.Applications.Kubernetes;

/// <summary>Measures how long a Job has been waiting for its next pod, which its status does not record.</summary>
internal sealed class IdleJobTracker
{
    private Dictionary<(ObjectKey Job, long FinishedPods), DateTimeOffset> _previous = [];
    private Dictionary<(ObjectKey Job, long FinishedPods), DateTimeOffset> _current = [];

    /// <summary>Records a Job without active pods, and returns the time since which it has had none.</summary>
    public DateTimeOffset Record(ObjectKey job, long finishedPods, DateTimeOffset now)
    {
        var since = _previous.GetValueOrDefault((job, finishedPods), now);
        _current[(job, finishedPods)] = since;
        return since;
    }

    /// <summary>Removes the Jobs that this poll did not record. A failed poll keeps them.</summary>
    public void CompletePoll()
    {
        _previous = _current;
        _current = [];
    }

    public void Clear()
    {
        _previous.Clear();
        _current.Clear();
    }
}
