using Hocon;

namespace ClusterMonitor.NodeAgent.Collectors.Applications;

/// <summary>The contents of <c>monitor.agent.applications</c>.</summary>
/// <param name="IgnoredNames">The names and types of the discovered applications that are turned off.</param>
internal sealed record ApplicationSettings(bool IsEnabled, ImmutableArray<ApplicationTarget> Targets, ImmutableHashSet<string> IgnoredNames)
{
    public const string ConfigKey = "monitor.agent.applications";
    public const int MaxNameLength = 100;

    private const string MaxSeriesKey = "max-series";
    private const int MinSeriesLimit = 2_000;

    // A counter takes two of the 20,000 columns that a schema can have.
    public const int MaxTotalSeriesLimit = 8_000;

    /// <summary>The type of an entry that consists only of a URL.</summary>
    private const string UrlTypeName = "prometheus";

    /// <exception cref="UserError">The setting is invalid.</exception>
    public static ApplicationSettings FromSettings(MonitorSettings settings, ImmutableArray<ApplicationType> types) =>
        settings.Read(ConfigKey, (parent, key) => parent.IsBlock(key)
            ? ReadEntries(parent.GetSection(key)!, types)
            : new ApplicationSettings(
                parent.GetValue<bool>(key, HoconUnits.TryBoolean, "on, off, or a block of applications") == true, [], []));

    private static ApplicationSettings ReadEntries(ConfigBlock entries, ImmutableArray<ApplicationType> types)
    {
        var targets = ImmutableArray.CreateBuilder<ApplicationTarget>();
        var ignoredNames = ImmutableHashSet.CreateBuilder<string>(StringComparer.Ordinal);
        foreach (var name in entries.Keys.Where(entries.Contains))
        {
            if (name.Length == 0 || NameSanitizer.Sanitize(name, MaxNameLength) != name)
            {
                throw entries.CreateError(name, $"must have a name of 1 to {MaxNameLength} printable characters");
            }

            if (entries.IsBlock(name))
            {
                targets.Add(ReadTarget(name, entries.GetSection(name)!, types));
                if (targets.Sum(t => t.MaxSeries) is > MaxTotalSeriesLimit and var total)
                {
                    throw entries.GetSection(name)!.CreateError(
                        MaxSeriesKey, $"raises the total of all applications to {total}; the maximum is {MaxTotalSeriesLimit}");
                }
            }
            else if (HoconUnits.TryBoolean(entries.GetString(name), out var isEnabled))
            {
                ignoredNames.UnionWith(isEnabled ? [] : [name]);
            }
            else
            {
                var type = types.FirstOrDefault(t => t.Name == UrlTypeName)
                    ?? throw entries.CreateError(name, "must be off or a block: { … }");
                var address = ReadAddress(entries, name, type);
                targets.Add(new ApplicationTarget(name, type, [address]));
            }
        }

        return new ApplicationSettings(IsEnabled: true, targets.ToImmutable(), ignoredNames.ToImmutable());
    }

    /// <exception cref="HoconException">The entry is invalid.</exception>
    public static ApplicationTarget ReadTarget(string name, ConfigBlock block, ImmutableArray<ApplicationType> types)
    {
        var typeNames = types.Select(t => t.Name).ToList();
        var type = types.Where(t => block.Keys.Contains(t.Name)).ToList() switch
        {
            [var single] => single,
            [] => throw block.CreateMissingKeyError(typeNames, $"missing address; set one of {string.Join(", ", typeNames)}"),
            var several => throw block.CreateError($"set only one of {string.Join(", ", several.Select(t => t.Name))}"),
        };
        var address = ReadAddress(block, type.Name, type);
        var target = new ApplicationTarget(name, type, [address])
        {
            User = block.GetOptionalString("user"),
            Password = ReadSecret(block, "password"),
            Token = address.Url is null ? null : ReadSecret(block, "token"),
            Tls = ReadTls(block, address),
            Interval = block.GetDuration("interval", type.Interval, TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)),
            Timeout = block.GetDuration("timeout", type.Timeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1)),
            MaxSeries = type.HasSeriesLimit && block.Contains(MaxSeriesKey)
                ? block.GetInt32(MaxSeriesKey, MinSeriesLimit, MinSeriesLimit, MaxTotalSeriesLimit)
                : null,
            Options = type.ReadOptions?.Invoke(block),
        };
        block.RejectUnknownKeys();
        return target switch
        {
            { Token: not null, User: not null } => throw block.CreateError("set either token or user, but not both"),
            { Password: not null, User: null } when address.Url is not null => throw block.CreateMissingKeyError("user"),
            _ => target,
        };
    }

    private static ApplicationAddress ReadAddress(ConfigBlock block, string key, ApplicationType type)
    {
        var text = block.GetString(key);
        var formats = type.AddressFormats;
        if (formats.HasFlag(AddressFormats.SocketPath) && text.StartsWith('/'))
        {
            return ApplicationAddress.FromSocketPath(text);
        }

        if (formats.HasFlag(AddressFormats.Url) && Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https")
        {
            return url.UserInfo.Length == 0
                ? ApplicationAddress.FromUrl(url)
                : throw block.CreateError(key, "must not contain credentials; use the user and password keys");
        }

        if (formats.HasFlag(AddressFormats.HostPort) && HostPort.TryParse(text, type.DefaultPort, out var endpoint, out _))
        {
            return new ApplicationAddress(endpoint.Host, endpoint.Port);
        }

        (AddressFormats Format, string Description)[] descriptions =
        [
            (AddressFormats.HostPort, "HOST:PORT"),
            (AddressFormats.SocketPath, "the absolute path of a socket"),
            (AddressFormats.Url, "an http or https URL"),
        ];
        var expected = string.Join(" or ", descriptions.Where(d => formats.HasFlag(d.Format)).Select(d => d.Description));
        throw block.CreateError(key, $"must be {expected}, got \"{HiddenLogin.In(text)}\"");
    }

    private static Secret? ReadSecret(ConfigBlock block, string key) => block.GetOptionalString(key) switch
    {
        null => null,
        var text when Secret.HasReferencePrefix(text) =>
            Secret.TryParse(text) ?? throw block.CreateError(key, $"must be {Secret.FormatHint}"),
        var text => Secret.FromValue(key, text),
    };

    private static ApplicationTls? ReadTls(ConfigBlock block, ApplicationAddress address)
    {
        var tls = new ApplicationTls(block.GetOptionalString("tls-ca"), block.GetBoolean("tls-skip-verify", defaultValue: false))
        {
            CertificateFile = block.GetOptionalString("tls-certificate"),
            KeyFile = block.GetOptionalString("tls-key"),
        };
        if (tls is { KeyFile: not null, CertificateFile: null })
        {
            throw block.CreateMissingKeyError("tls-certificate");
        }

        var hasOptions = tls != new ApplicationTls();
        var isEnabled = address.Url is { } url ? url.Scheme == Uri.UriSchemeHttps : block.GetBoolean("tls", hasOptions);
        if (isEnabled)
        {
            return tls;
        }

        if (hasOptions)
        {
            throw block.CreateError($"the tls-* keys require {(address.Url is null ? "tls = on" : "an https URL")}");
        }

        return null;
    }
}
