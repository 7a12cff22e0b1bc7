using System.Collections.Immutable;
using ClusterMonitor.Messages;
using ClusterMonitor.Messages.Metrics;
using ClusterMonitor.NodeAgent.Collectors;
using ClusterMonitor.NodeAgent.Collectors.Programs;

namespace ClusterMonitor.Load;

/// <summary>
/// Adds the series that the agent's <see cref="ProgramCollector"/> reports for 100 simulated programs. Ten of them are services. The others
/// run for up to 30 minutes, and are replaced by programs with new names, which can belong to people.
/// </summary>
internal sealed class ProgramSampleSource : ISampleSource, IProgramSource
{
    private const int ProgramCount = 100;
    private const int ServiceCount = 10;
    private const int MaxLifetimeSeconds = 1800;

    private readonly ISampleSource _inner;
    private readonly Random _random;
    private readonly ProgramCollector _collector;
    private readonly ProgramReading[] _programs = new ProgramReading[ProgramCount];
    private readonly int _userCount;
    private readonly (long ExitTick, int MeanCpuPermyriad)[] _plans = new (long, int)[ProgramCount];
    private (MetricSchema? Schema, ImmutableArray<MetricDescriptor> Programs) _layout;
    private long _nextChangeTick;
    private int _startCount;

    /// <param name="inner">A source whose schema does not change.</param>
    /// <param name="userCount">The number of people who run the programs other than the services.</param>
    public ProgramSampleSource(ISampleSource inner, int seed, int userCount = 0)
    {
        _userCount = userCount;
        _inner = inner;
        _random = new Random(seed);
        _collector = new ProgramCollector(this, new WatchList());

        // A random age keeps the nodes from changing their schemas at the same time.
        for (var age = _random.Next(600, 1200); age > 0; age--)
        {
            Advance(1);
        }
    }

    /// <summary>Gets the time between two samples. Above one second, the collector reports no CPU usage.</summary>
    public int StepSeconds { get; init; } = 1;

    public IReadOnlyList<CollectorError> Failures => _inner.Failures;

    public long LastReadTick { get; private set; } = -1;

    public ReadOnlySpan<ProgramReading> Programs => _programs;

    public ProgramMemory MeasureMemory(int index) => new(_programs[index].MemoryBytes ?? 0);

    public CollectedValues Collect()
    {
        var collected = _inner.Collect();
        Advance(StepSeconds);
        if (_layout.Programs != _collector.Descriptors)
        {
            _layout = (new MetricSchema(collected.Schema.Descriptors.Concat(_collector.Descriptors)), _collector.Descriptors);
        }

        var values = new long[_layout.Schema!.Count];
        collected.Values.CopyTo(values, 0);
        _collector.Write(values.AsSpan(collected.Values.Length));
        return collected with { Schema = _layout.Schema, Values = values };
    }

    public void Dispose() => _inner.Dispose();

    private void Advance(int seconds)
    {
        LastReadTick += seconds;
        if (LastReadTick >= _nextChangeTick)
        {
            _nextChangeTick = LastReadTick + ProgramCollector.IntervalTicks;
            for (var i = 0; i < ProgramCount; i++)
            {
                _programs[i] = LastReadTick >= _plans[i].ExitTick ? Start(i) : Change(i);
            }
        }

        _collector.Read(new CollectorTick(LastReadTick, TimeSpan.FromSeconds(seconds)));
    }

    /// <summary>Sizes range from 1 MiB to 1 GiB. Half of the services and a tenth of the other programs use CPU time.</summary>
    private ProgramReading Start(int index)
    {
        var isService = index < ServiceCount;
        var isBusy = _random.Next(isService ? 2 : 10) == 0;
        var exitTick = isService ? long.MaxValue : LastReadTick + _random.Next(10, MaxLifetimeSeconds);
        _plans[index] = (exitTick, isBusy ? _random.Next(100, 3000) : 0);
        var mebibytes = isService ? Math.Pow(2, 5 + (5 * _random.NextDouble())) : Math.Pow(2, 9 * _random.NextDouble());
        var name = isService ? $"service-{index}" : $"job-{_startCount}";
        var user = isService || _userCount == 0 ? "" : $"user-{index % _userCount}";
        _startCount++;
        return new ProgramReading(new ProgramId(name, user), 0, (long)(mebibytes * (1 << 20)));
    }

    /// <summary>The CPU usage of a busy program varies by 50%, and its memory by 0.5%.</summary>
    private ProgramReading Change(int index) => _plans[index].MeanCpuPermyriad == 0 ? _programs[index] : _programs[index] with
    {
        Cores = _plans[index].MeanCpuPermyriad * (0.5 + _random.NextDouble()) / 10_000,
        MemoryBytes = (long?)(_programs[index].MemoryBytes * (0.995 + (0.01 * _random.NextDouble()))),
    };
}
