namespace ClusterMonitor.Messages;

/// <summary>
/// A ring buffer of a node's recent CPU usage with one byte per second, in the format of <see cref="FleetNode.CpuTrail"/>. Values from 0 to
/// 200 represent 0 to 100%, and <see cref="Gap"/> marks a missing sample.
/// </summary>
public sealed class CpuTrail(int seconds = CpuTrail.Minute)
{
    /// <summary>The number of seconds of history that a frame carries.</summary>
    public const int Minute = 60;

    /// <summary>The value for a second without a sample.</summary>
    public const byte Gap = 255;

    /// <summary>A sample older than this is treated as a backward clock adjustment on the node rather than as a late sample.</summary>
    private const int MaxLatenessSeconds = 3_600;

    private readonly byte[] _buffer = Enumerable.Repeat(Gap, seconds).ToArray();

    /// <summary>Gets the Unix time in seconds of the latest entry, or 0 if the buffer is empty.</summary>
    public long LastSecond { get; private set; }

    /// <summary>
    /// Records CPU usage from 0 to 1, or NaN if unknown. Skipped seconds become gaps, and a late sample is stored at its own timestamp.
    /// </summary>
    public void Add(long timeMs, double cpu)
    {
        var second = timeMs / 1000;
        if (second <= 0)
        {
            return;
        }

        if (second <= LastSecond - _buffer.Length)
        {
            if (second > LastSecond - MaxLatenessSeconds)
            {
                return;
            }

            Clear();
        }

        SetValue(second, double.IsNaN(cpu) ? Gap : (byte)Math.Round(Math.Clamp(cpu, 0, 1) * 200));
    }

    /// <summary>
    /// Replaces the contents with the given values, which are ordered oldest first and end at <paramref name="lastSecond"/>.
    /// </summary>
    public void Load(ReadOnlySpan<byte> trail, long lastSecond)
    {
        Clear();
        for (var i = Math.Max(0, trail.Length - _buffer.Length); i < trail.Length && lastSecond > 0; i++)
        {
            SetValue(lastSecond - trail.Length + 1 + i, trail[i]);
        }
    }

    /// <summary>Appends the entries of another buffer that are newer than <see cref="LastSecond"/>.</summary>
    public void GoOnWith(CpuTrail newer)
    {
        for (var second = Math.Max(LastSecond, newer.LastSecond - newer._buffer.Length) + 1; second <= newer.LastSecond; second++)
        {
            SetValue(second, newer.GetValue(second));
        }
    }

    /// <summary>
    /// Returns the peak usage from 0 to 1 in the window that ends at <paramref name="last"/> (inclusive), or NaN if the window has no
    /// samples.
    /// </summary>
    public double Peak(long last, int seconds)
    {
        var peak = -1;
        for (var second = last; second > last - seconds; second--)
        {
            if (GetValue(second) is var value and not Gap)
            {
                peak = Math.Max(peak, value);
            }
        }

        return peak < 0 ? double.NaN : Math.Min(peak, 200) / 200.0;
    }

    /// <summary>Returns one byte for each retained second, oldest first.</summary>
    public byte[] ToArray()
    {
        var bytes = new byte[_buffer.Length];
        for (var i = 0; i < bytes.Length; i++)
        {
            bytes[i] = GetValue(LastSecond - bytes.Length + 1 + i);
        }

        return bytes;
    }

    private byte GetValue(long second) =>
        second > 0 && second <= LastSecond && second > LastSecond - _buffer.Length ? _buffer[second % _buffer.Length] : Gap;

    private void SetValue(long second, byte value)
    {
        if (second <= 0)
        {
            return;
        }

        var index = (int)(second % _buffer.Length);
        var skipped = (int)Math.Clamp(second - LastSecond - 1, 0, _buffer.Length - 1);
        if (skipped > 0)
        {
            _buffer.AsSpan(Math.Max(0, index - skipped)..index).Fill(Gap);
            _buffer.AsSpan(^Math.Max(0, skipped - index)).Fill(Gap);
        }

        _buffer[index] = value;
        LastSecond = Math.Max(LastSecond, second);
    }

    private void Clear()
    {
        _buffer.AsSpan().Fill(Gap);
        LastSecond = 0;
    }
}
