namespace ClusterMonitor.Messages;

/// <summary>
/// A node's CPU of the last seconds, a byte each, as <see cref="FleetNode.CpuTrail"/> carries it: 0 to 200 is 0 to 100 %, <see cref="Gap"/>
/// is a second in which nothing was measured.
/// </summary>
public sealed class CpuTrail(int seconds = CpuTrail.Minute)
{
    /// <summary>Seconds in a frame.</summary>
    public const int Minute = 60;

    /// <summary>Nothing was measured.</summary>
    public const byte Gap = 255;

    /// <summary>A sample that is older than this is not late: the node's clock was set back.</summary>
    private const int LatestSeconds = 3_600;

    private readonly byte[] _ring = Enumerable.Repeat(Gap, seconds).ToArray();

    /// <summary>The newest second, Unix seconds; 0 when there is none.</summary>
    public long LastSecond { get; private set; }

    /// <summary>
    /// Notes the CPU of a second (0 to 1, NaN when it is not known). Seconds that were skipped are gaps; a late one goes where it belongs.
    /// </summary>
    public void Add(long timeMs, double cpu)
    {
        var second = timeMs / 1000;
        if (second <= 0)
        {
            return;
        }

        if (second <= LastSecond - _ring.Length)
        {
            if (second > LastSecond - LatestSeconds)
            {
                return;
            }

            Clear();
        }

        Put(second, double.IsNaN(cpu) ? Gap : (byte)Math.Round(Math.Clamp(cpu, 0, 1) * 200));
    }

    /// <summary>Becomes this trail, oldest first, which ends with <paramref name="lastSecond"/>.</summary>
    public void Load(ReadOnlySpan<byte> trail, long lastSecond)
    {
        Clear();
        for (var i = Math.Max(0, trail.Length - _ring.Length); i < trail.Length && lastSecond > 0; i++)
        {
            Put(lastSecond - trail.Length + 1 + i, trail[i]);
        }
    }

    /// <summary>Goes on with the seconds of another trail that are newer than all of this one.</summary>
    public void GoOnWith(CpuTrail newer)
    {
        for (var second = Math.Max(LastSecond, newer.LastSecond - newer._ring.Length) + 1; second <= newer.LastSecond; second++)
        {
            Put(second, newer.At(second));
        }
    }

    /// <summary>The highest of some seconds up to and with <paramref name="last"/>, 0 to 1; NaN if all are gaps.</summary>
    public double Peak(long last, int seconds)
    {
        var peak = -1;
        for (var second = last; second > last - seconds; second--)
        {
            if (At(second) is var value and not Gap)
            {
                peak = Math.Max(peak, value);
            }
        }

        return peak < 0 ? double.NaN : Math.Min(peak, 200) / 200.0;
    }

    /// <summary>Oldest first; as many bytes as seconds are kept.</summary>
    public byte[] ToArray()
    {
        var bytes = new byte[_ring.Length];
        for (var i = 0; i < bytes.Length; i++)
        {
            bytes[i] = At(LastSecond - bytes.Length + 1 + i);
        }

        return bytes;
    }

    private byte At(long second) =>
        second > 0 && second <= LastSecond && second > LastSecond - _ring.Length ? _ring[second % _ring.Length] : Gap;

    private void Put(long second, byte value)
    {
        if (second <= 0)
        {
            return;
        }

        var place = (int)(second % _ring.Length);
        var skipped = (int)Math.Clamp(second - LastSecond - 1, 0, _ring.Length - 1);
        if (skipped > 0)
        {
            _ring.AsSpan(Math.Max(0, place - skipped)..place).Fill(Gap);
            _ring.AsSpan(^Math.Max(0, skipped - place)).Fill(Gap);
        }

        _ring[place] = value;
        LastSecond = Math.Max(LastSecond, second);
    }

    private void Clear()
    {
        _ring.AsSpan().Fill(Gap);
        LastSecond = 0;
    }
}
