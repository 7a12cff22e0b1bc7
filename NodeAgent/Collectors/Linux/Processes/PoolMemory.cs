using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>
/// The memory of a program that has several processes. The sum of their resident sets counts a shared page once per process, so it is
/// scaled by the share of distinct pages in the last measurement.
/// </summary>
internal sealed class PoolMemory
{
    /// <summary>
    /// The change in resident size that makes a measurement outdated. It is a fraction of the distinct pages, because all of the new pages
    /// may be private.
    /// </summary>
    private const double MaxChangeBetweenMeasurements = 0.2;

    /// <summary>The factor by which the measurements of a changing pool may exceed the cost limit for a stable pool.</summary>
    private const int ChangeCostFactor = 10;

    /// <summary>The interval doubles up to the maximum while the result changes by less than this.</summary>
    private const double StableChange = 0.05;

    private const int MinIntervalTicks = 45;
    private const int MaxIntervalTicks = 600;

    private double _distinctShare = 1;
    private long _residentPages;
    private int _intervalTicks = MinIntervalTicks;
    private long _nextMeasurementTick;
    private long _earliestMeasurementTick;
    private bool _isAwaitingMeasurement;

    public MemoryAccuracy Accuracy { get; private set; } = MemoryAccuracy.Pending;

    public static long SumResidentPages(List<TrackedProcess> processes)
    {
        long pages = 0;
        foreach (var process in processes)
        {
            pages += process.ResidentPages;
        }

        return pages;
    }

    public bool IsExpired(long tick) => tick >= _nextMeasurementTick;

    /// <summary>Determines whether the resident size has changed so much that the last measurement no longer applies.</summary>
    public bool IsOutdated(List<TrackedProcess> processes) => _isAwaitingMeasurement || HasChanged(SumResidentPages(processes));

    public bool NeedsMeasurement(List<TrackedProcess> processes, long tick) =>
        processes.Count > 1 && SumResidentPages(processes) is > 0 and var pages
        && (IsExpired(tick) || (tick >= _earliestMeasurementTick && HasChanged(pages)));

    public long GetDistinctPages(List<TrackedProcess> processes)
    {
        var pages = (long)Math.Round(SumResidentPages(processes) * _distinctShare);
        if (Accuracy == MemoryAccuracy.Measured && !IsOutdated(processes))
        {
            return pages;
        }

        // The share is too low after most workers have exited or one has grown, so the largest resident set is the lower bound.
        foreach (var process in processes)
        {
            pages = Math.Max(pages, process.ResidentPages);
        }

        return pages;
    }

    /// <summary>Notes that a measurement has been requested.</summary>
    /// <param name="residentPages">The sum of the resident sets.</param>
    /// <param name="estimatedShare">The share to use unless there is a measurement.</param>
    public void BeginMeasurement(long residentPages, double estimatedShare, long tick)
    {
        _isAwaitingMeasurement |= HasChanged(residentPages);
        _residentPages = residentPages;
        _nextMeasurementTick = tick + _intervalTicks;
        if (Accuracy != MemoryAccuracy.Measured)
        {
            _distinctShare = estimatedShare;
        }
    }

    /// <summary>Makes a measurement due as soon as the program has several processes again.</summary>
    public void CancelMeasurement() => _nextMeasurementTick = 0;

    public void EndMeasurement(PoolMeasurement measurement, long tick)
    {
        var share = measurement.DistinctShare ?? _distinctShare;
        var isStable = !_isAwaitingMeasurement && Math.Abs(share - _distinctShare) <= StableChange * share;
        _intervalTicks = isStable ? Math.Min(MaxIntervalTicks, 2 * _intervalTicks) : MinIntervalTicks;
        _nextMeasurementTick = tick + _intervalTicks + measurement.CostTicks;
        _earliestMeasurementTick = tick + (measurement.CostTicks / ChangeCostFactor);
        _distinctShare = share;
        Accuracy = measurement.IsComplete ? MemoryAccuracy.Measured : MemoryAccuracy.Estimated;
        _isAwaitingMeasurement = false;
    }

    private bool HasChanged(long pages) =>
        Math.Abs(pages - _residentPages) > MaxChangeBetweenMeasurements * _residentPages * _distinctShare;
}
