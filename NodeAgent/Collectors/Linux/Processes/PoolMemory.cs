using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.NodeAgent.Collectors.Linux.Processes;

/// <summary>
/// The memory of a program that has several processes. The sum of their resident sets counts a shared page once per process, so it is
/// scaled by the share of distinct pages in the last measurement.
/// </summary>
internal sealed class PoolMemory
{
    private const double MaxChangeBetweenMeasurements = 1.25;

    /// <summary>The interval doubles up to the maximum while the result changes by less than this.</summary>
    private const double StableChange = 0.05;

    private const int MinIntervalTicks = 45;
    private const int MaxIntervalTicks = 600;

    private double _distinctShare = 1;
    private long _residentPages;
    private int _intervalTicks = MinIntervalTicks;
    private long _nextMeasurementTick;

    public MemoryAccuracy Accuracy { get; private set; } = MemoryAccuracy.Pending;

    /// <summary>Gets whether the size has changed too much for the last measurement, and the next one is under way.</summary>
    public bool IsOutdated { get; private set; }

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

    public bool NeedsMeasurement(List<TrackedProcess> processes, long tick) =>
        processes.Count > 1 && SumResidentPages(processes) is > 0 and var pages && (IsExpired(tick) || HasChanged(pages));

    public long GetDistinctPages(List<TrackedProcess> processes)
    {
        var residentPages = SumResidentPages(processes);
        var pages = (long)Math.Round(residentPages * _distinctShare);
        if (Accuracy == MemoryAccuracy.Measured && !IsOutdated && !HasChanged(residentPages))
        {
            return pages;
        }

        // The share is too low after most workers have exited.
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
        IsOutdated |= HasChanged(residentPages);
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
        var isStable = !IsOutdated && Math.Abs(share - _distinctShare) <= StableChange * share;
        _intervalTicks = isStable ? Math.Min(MaxIntervalTicks, 2 * _intervalTicks) : MinIntervalTicks;
        _nextMeasurementTick = tick + _intervalTicks + measurement.CostTicks;
        _distinctShare = share;
        Accuracy = measurement.IsComplete ? MemoryAccuracy.Measured : MemoryAccuracy.Estimated;
        IsOutdated = false;
    }

    private bool HasChanged(long pages) =>
        pages > _residentPages * MaxChangeBetweenMeasurements || pages * MaxChangeBetweenMeasurements < _residentPages;
}
