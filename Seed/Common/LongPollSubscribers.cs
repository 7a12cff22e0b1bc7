namespace ClusterMonitor.Seed.Common;

/// <summary>
/// Dashboards and pages that look at something. Each asks for what is newer than what it has, and is answered when there is something, or
/// when its patience ends.
/// </summary>
/// <param name="seedIncarnation">This process of the seed: versions of another one mean nothing.</param>
/// <param name="frameSince">Gives all that has changed since a version; everything when that is 0.</param>
/// <param name="fit">Makes a frame what a viewer can take; null: it takes all.</param>
internal sealed class LongPollSubscribers<TFrame>(
    ulong seedIncarnation, Func<long, TFrame> frameSince, IWithTimers owner, Func<IActorRef, TFrame, TFrame>? fit = null)
    where TFrame : class
{
    private const int LongestPatienceMs = 10_000;

    private readonly Dictionary<IActorRef, long> _knownVersions = [];

    public bool Any => _knownVersions.Count > 0;

    /// <param name="incarnation">The process of the seed from which it has what it has.</param>
    /// <param name="maxWaitMs">How long it waits for news; 0: it wants an answer at once.</param>
    public void Pull(IActorRef viewer, ulong incarnation, long knownVersion, int maxWaitMs, long version)
    {
        var known = KnownVersion(incarnation, knownVersion);
        _knownVersions[viewer] = known;
        if (maxWaitMs <= 0 || known != version)
        {
            Answer(viewer);
        }
        else
        {
            owner.Timers.StartSingleTimer(
                viewer, new LongPollExpired(viewer), TimeSpan.FromMilliseconds(Math.Min(maxWaitMs, LongestPatienceMs)));
        }
    }

    /// <summary>A version that a viewer has, as this process counts: 0 if it comes from another one.</summary>
    public long KnownVersion(ulong incarnation, long knownVersion) => incarnation == seedIncarnation ? knownVersion : 0;

    public void Answer(IActorRef viewer)
    {
        if (_knownVersions.Remove(viewer, out var known))
        {
            owner.Timers.Cancel(viewer);
            Tell(viewer, frameSince(known));
        }
    }

    /// <summary>Something has changed: answers all who wait. Most of them have the same version, and get the same frame.</summary>
    public void AnswerAll()
    {
        var frames = new Dictionary<long, TFrame>();
        foreach (var (viewer, known) in _knownVersions)
        {
            if (!frames.TryGetValue(known, out var frame))
            {
                frame = frameSince(known);
                frames.Add(known, frame);
            }

            owner.Timers.Cancel(viewer);
            Tell(viewer, frame);
        }

        _knownVersions.Clear();
    }

    private void Tell(IActorRef viewer, TFrame frame) => viewer.Tell(fit is null ? frame : fit(viewer, frame));
}

/// <summary>A viewer has waited for as long as it wanted to.</summary>
internal sealed record LongPollExpired(IActorRef Viewer);
