namespace ClusterMonitor.Seed.Alerts.Notify;

/// <summary>Reads the block of a receiver or an output: texts are single lines, and secrets are somewhere else.</summary>
/// <param name="path">Its place in the file, if that is not among the receivers.</param>
internal sealed class ReceiverFields(string name, HoconObject block, string? path = null) : ConfigBlock(block, path ?? $"receivers.{name}")
{
    private readonly SortedSet<string> _secretFiles = new(StringComparer.Ordinal);

    public string Name => name;

    /// <summary>See <see cref="ChannelDependencies.UnsavedSecrets"/>.</summary>
    public IReadOnlyCollection<string> UnsavedSecrets { get; init; } = [];

    public ImmutableArray<string> SecretFiles => [.. _secretFiles];

    /// <param name="check">Returns the fault of a text, to follow "it"; null = none.</param>
    public string Text(string key, Func<string, string?> check) =>
        Text(key) is var text && check(text) is { } problem ? throw Problem(key, $"is \"{text}\"; it {problem}") : text;

    /// <summary>One text or a list of them, without repetitions; at least one.</summary>
    public ImmutableArray<string> Texts(string key, Func<string, string?> check)
    {
        foreach (var item in Scalars(key))
        {
            if (check(TextOf(key, item)) is { } problem)
            {
                throw Problem(key, item, $"is \"{item.Text}\"; it {problem}");
            }
        }

        return [.. List(key).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>One text or a list of them; at least one.</summary>
    public ImmutableArray<string> List(string key) => !Has(key) ? throw Missing(key)
        : Texts(key) is { IsEmpty: false } texts ? texts
        : throw Wrong(key, "a list of at least one");

    public Secret Secret(string key) => OptionalSecret(key) ?? throw Missing(key, Notify.Secret.Hint);

    /// <summary>The place of a secret, or null. A secret itself is refused, and not repeated.</summary>
    public Secret? OptionalSecret(string key) => OptionalText(key) is not { } text ? null
        : Placed(text) ?? throw Problem(key, $"must be {Notify.Secret.Hint}");

    /// <summary>An address of the web; <c>env:</c> and <c>file:</c> name a place that holds it, as it is often secret.</summary>
    public WebAddress Address(string key, string? ifAbsent = null)
    {
        var text = OptionalText(key) ?? ifAbsent ?? throw Missing(key);
        return Placed(text) is { } secret ? new WebAddress(null, secret)
            : WebAddress.TryParse(text) is { } uri ? new WebAddress(uri, null)
            : throw Problem(
                key, $"is \"{WithoutPath(text)}\"; it must be {WebAddress.Hint}; one that holds a secret: env:NAME or file:/PATH");
    }

    public string? OptionalPath(string key) => OptionalText(key) is not { } path ? null
        : Path.IsPathFullyQualified(path) ? path
        : throw Wrong(key, "an absolute path");

    protected override string TextOf(string key, HoconValue value) =>
        value is HoconScalar { IsNull: false, Text.Length: > 0 } scalar && !scalar.Text.Any(char.IsControl)
            ? scalar.Text
            : throw Problem(key, value, $"holds {value.Kind}; it must be a text in one line");

    /// <summary>The path and query of a mistyped URL may contain a token.</summary>
    private static string WithoutPath(string url)
    {
        url = HiddenLogin.In(url);
        var start = url.IndexOfAny(['/', '?'], url.IndexOf("//", StringComparison.Ordinal) is >= 0 and var slashes ? slashes + 2 : 0);
        return start < 0 ? url : url[..(start + 1)] + "…";
    }

    private Secret? Placed(string text)
    {
        var secret = UnsavedSecrets.Contains(text) ? new Secret(text) : Notify.Secret.TryParse(text);
        if (secret?.InFile is { } file)
        {
            _secretFiles.Add(file);
        }

        return secret;
    }
}

/// <summary>An address of the web, or the place where it is found.</summary>
internal sealed record WebAddress(Uri? Plain, Secret? Hidden)
{
    public const string Hint = "an address such as https://example.org/hook, without user and password";

    /// <summary>Letters in the shortest part of a path that is taken for a key.</summary>
    private const int LeastKey = 16;

    /// <summary>For people: a secret address shows only its place.</summary>
    public string Shown => Hidden?.Place ?? Plain!.GetLeftPart(UriPartial.Authority);

    /// <summary>An absolute http or https address without a user, or null.</summary>
    public static Uri? TryParse(string text) =>
        HostNames.TryUrl(text, out var uri) && uri.UserInfo.Length == 0 ? uri : null;

    /// <exception cref="SecretException">It is not where it should be, or is no address.</exception>
    public Uri Reveal(SecretRedactor vault)
    {
        var uri = Plain
            ?? TryParse(vault.Reveal(Hidden!))
            ?? throw new SecretException($"{Hidden!.Place} does not hold {Hint}");

        // Servers repeat the part that is the key: in errors, and in redirects.
        var parts = uri.PathAndQuery.Split('/', '?', '&').SelectMany(part => new[] { part, part.Split('=', 2)[^1] });
        foreach (var part in parts.Where(p => p.Length >= (Hidden is null ? LeastKey : 4)))
        {
            vault.Hide(part);
            vault.Hide(Uri.UnescapeDataString(part));
        }

        return uri;
    }

    /// <summary>The address of a path below this one.</summary>
    /// <param name="path">Without a slash at its beginning.</param>
    public Uri Reveal(SecretRedactor vault, string path) => new($"{Reveal(vault).GetLeftPart(UriPartial.Path).TrimEnd('/')}/{path}");
}
