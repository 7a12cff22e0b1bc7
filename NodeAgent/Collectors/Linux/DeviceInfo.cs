namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>
/// Facts from /sys about the devices that /proc counts, by name. They change rarely, and there may be a thousand virtual devices: each is
/// looked up once, and again after <see cref="Forget"/>.
/// </summary>
internal sealed class DeviceInfo<T>(Func<string, T> look)
{
    // The kernel's names of interfaces have at most 15 bytes, those of disks 31.
    private const int LongestName = 64;

    private readonly Dictionary<string, T> _known = new(StringComparer.Ordinal);

    /// <summary>Facts about one device, by its name as the kernel writes it.</summary>
    public T Of(ReadOnlySpan<byte> name)
    {
        Span<char> text = stackalloc char[LongestName];
        text = text[..Encoding.UTF8.GetChars(name[..Math.Min(name.Length, LongestName)], text)];
        if (!_known.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(text, out var fact))
        {
            var key = text.ToString();
            _known.Add(key, fact = look(key));
        }

        return fact;
    }

    public void Forget() => _known.Clear();
}
