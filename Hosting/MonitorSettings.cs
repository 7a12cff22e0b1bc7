namespace ClusterMonitor.Hosting;

/// <summary>
/// The settings of a program, layered: reference &lt; <c>--config</c> file &lt; <c>MONITOR_…</c> environment &lt; options.
/// Every key has its default in a <c>hocon/*.reference.conf</c>, so a getter always finds a value;
/// one of the wrong kind is a <see cref="UserError"/> with the place, the key and the allowed values.
/// </summary>
public sealed class MonitorSettings
{
    private readonly HoconObject _root;

    internal MonitorSettings(HoconObject root, IReadOnlyList<string> warnings)
    {
        _root = root;
        Warnings = warnings;
    }

    /// <summary>Oddities that are no reason to stop; one line each, for stderr.</summary>
    public IReadOnlyList<string> Warnings { get; }

    /// <summary>Akka's own keys (<c>akka { … }</c>) of the user's file, to be laid over what <see cref="AkkaConfig"/> makes.</summary>
    public Config AkkaOverrides => _root.TryGet("akka", out var akka) && akka is HoconObject keys
        ? ConfigurationFactory.ParseString(new HoconObject([new("akka", keys)], keys.Origin).ToHocon())
        : ConfigurationFactory.Empty;

    public string Text(string key) => Read(key, (block, name) => block.Text(name));

    /// <summary>A text, or null when it is empty (the default of what has no fixed default).</summary>
    public string? OptionalText(string key) => Text(key) is { Length: > 0 } text ? text : null;

    public string Word(string key, params ReadOnlySpan<string> allowed)
    {
        var words = allowed.ToArray();
        return Read(key, (block, name) => block.Word(name, "", words));
    }

    /// <summary>A whole number within bounds, both allowed.</summary>
    public int Integer(string key, int least = 0, int most = int.MaxValue) =>
        Read(key, (block, name) => block.Integer(name, least, least, most));

    /// <summary>A port; 0 lets the system choose.</summary>
    public int Port(string key) => Integer(key, 0, 65535);

    public bool Flag(string key) => Read(key, (block, name) => block.Flag(name, ifAbsent: false));

    public TimeSpan Duration(string key, TimeSpan least = default) =>
        Read(key, (block, name) => block.Duration(name, least, least, TimeSpan.MaxValue));

    public long Size(string key, long least = 0)
    {
        var value = Read(key, (block, name) => block.Read<long>(name, HoconUnits.TrySize, HoconUnits.SizeHint));
        return value >= least ? value.Value : throw Wrong(key, string.Create(CultureInfo.InvariantCulture, $"at least {least} bytes"));
    }

    public IReadOnlyList<string> Texts(string key) => Read(key, (block, name) => block.Texts(name));

    /// <summary>One word, or a list of texts; in an environment variable, separated by commas.</summary>
    public IReadOnlyList<string> WordOrTexts(string key) =>
        Find(key) is HoconArray ? Texts(key) : Text(key).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>A group of freely named texts.</summary>
    public IReadOnlyDictionary<string, string> Map(string key) => Read(key, (block, name) => block.Map(name));

    /// <summary>A group whose content is up to the user.</summary>
    public HoconObject Group(string key) => Find(key) as HoconObject ?? throw Wrong(key, "a group { … }");

    public string Host(string key) =>
        HostNames.Ascii(Text(key)) ?? throw Wrong(key, "a host name or an IP address");

    /// <summary><c>HOST:PORT</c>; the port may be left out.</summary>
    public HostPort Address(string key, int defaultPort) => Read(key, (block, name) => block.Server(name, defaultPort));

    public IReadOnlyList<HostPort> Addresses(string key, int defaultPort) => Read(key, (block, name) => block.Servers(name, defaultPort));

    /// <summary>A node's name; empty in the settings means the machine's host name.</summary>
    public string Name(string key, string hostName) => OptionalText(key) is not { } name
        ? NodeName.FromHostName(hostName)
        : NodeName.IsValid(name) ? name : throw Wrong(key, NodeName.Hint);

    /// <summary>Where the value in force was written: a file's place, a variable, an option.</summary>
    public HoconOrigin Origin(string key) => Find(key).Origin;

    /// <summary>Whether nobody set it: no file, no variable, no option.</summary>
    public bool IsDefault(string key) => ReferenceEquals(Find(key), SettingsLoader.Reference.Find(key));

    /// <summary>The same settings, with this one where nobody has set it.</summary>
    /// <param name="text">The value, as a file would have it.</param>
    /// <param name="from">Where it was written, for messages.</param>
    public MonitorSettings WithDefault(string key, string text, string from) => IsDefault(key)
        ? new MonitorSettings(
            SettingsLoader.At(key, SettingsLoader.FromTexts(key, [text], new HoconOrigin(from, 0, 0))).Over(_root), Warnings)
        : this;

    public UserError Wrong(string key, string expected) => Read(key, (block, name) => Refused(block.Wrong(name, expected)));

    private static UserError Refused(HoconException e) => new(e.Message, e) { ExitCode = ExitCodes.Usage };

    private HoconValue Find(string key) =>
        _root.Find(key) ?? throw new InvalidOperationException($"{key} is in no reference.conf");

    private T Read<T>(string key, Func<ConfigBlock, string, T> read)
    {
        var dot = key.LastIndexOf('.');
        var group = _root;
        if (dot > 0)
        {
            _ = Find(key);
            group = (HoconObject)Find(key[..dot]);
        }

        try
        {
            return read(new ConfigBlock(group, key[..Math.Max(dot, 0)]), key[(dot + 1)..]);
        }
        catch (HoconException e)
        {
            throw Refused(e);
        }
    }
}
