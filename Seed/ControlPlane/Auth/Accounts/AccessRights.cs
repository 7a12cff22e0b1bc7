namespace ClusterMonitor.Seed.ControlPlane.Auth.Accounts;

/// <summary>A subset of permissions that a token can be limited to.</summary>
internal sealed record TokenPurpose(string Name, Permission Permissions)
{
    /// <summary>Gets the purpose that grants all operator permissions except changing the configuration and managing nodes.</summary>
    public static TokenPurpose Operations { get; } =
        new("operations", Role.Operator.Permissions & ~(Permission.Configure | Permission.ManageNodes));

    public static ImmutableArray<TokenPurpose> All { get; } =
    [
        new("metrics", Permission.ReadMetrics),
        new("jobs", Permission.ReportJobs),
        new("events", Permission.AddEvents),
        Operations,
        new("config", Permission.Read | Permission.Configure),
    ];

    /// <summary>Gets the least privileged role that has all permissions of this purpose.</summary>
    public Role MinRole => Role.All.First(IsAllowedFor);

    public bool IsAllowedFor(Role role) => (role.Permissions & Permissions) == Permissions;
}

/// <summary>The rights of a user or token.</summary>
/// <param name="Scope">The accessible nodes and checks, or null if access is unrestricted.</param>
/// <param name="Purpose">The purpose of a token, or null if it has all permissions of its role.</param>
internal sealed record AccessRights(Role Role, Scope? Scope = null, TokenPurpose? Purpose = null)
{
    public bool IsAdmin => Role == Role.Admin && Purpose is null;

    /// <summary>Returns the scope for the specified terms, or null if they do not limit access.</summary>
    public static Scope? CreateScope(ImmutableArray<string> nodes, ImmutableArray<string> checks) =>
        (nodes, checks) is ([], []) or (["*"], ["*"]) ? null : new Scope(nodes, checks);

    /// <exception cref="HoconException">A value is invalid.</exception>
    public static AccessRights Read(ConfigBlock block, bool allowPurpose)
    {
        var purpose = allowPurpose ? ReadChoice(block, "purpose", TokenPurpose.All, p => p.Name) : null;
        var role = ReadChoice(block, "role", Role.All, r => r.Name) ?? purpose?.MinRole ?? Role.Viewer;
        var nodes = ReadTerms(block, "nodes");
        var checks = ReadTerms(block, "checks");
        if (nodes.IsEmpty && checks.IsEmpty && Array.Find(["nodes", "checks"], block.Contains) is { } emptyKey)
        {
            // Treating an empty list as "no limit" would grant full access when a script generates no terms.
            throw block.CreateError(emptyKey, "must not be empty; remove the key to allow access to all nodes and checks");
        }

        var rights = new AccessRights(role, CreateScope(nodes, checks), purpose);
        return rights.Validate() is { } error ? throw block.CreateError("role", error) : rights;
    }

    /// <summary>Validates the role against the scope and token purpose. Returns an error message, or null if the role is valid.</summary>
    public string? Validate() =>
        Role == Role.Admin && Scope is not null
            ? "must be \"viewer\" or \"operator\" if access is limited to nodes or checks, because an admin can remove the restriction"
        : Purpose?.IsAllowedFor(Role) is false ? $"must be \"{Purpose.MinRole.Name}\" for purpose \"{Purpose.Name}\""
        : null;

    /// <summary>Returns a description such as <c>role operator, purpose jobs, nodes web-*</c>.</summary>
    public string Describe() => DescribeLimits() is { Length: > 0 } limits ? $"role {Role.Name}, {limits}" : $"role {Role.Name}";

    /// <summary>Describes the purpose and scope. Returns an empty string if neither is set.</summary>
    public string DescribeLimits() =>
        string.Join(", ", new[] { Purpose is null ? null : $"purpose {Purpose.Name}", Scope?.Describe() }.OfType<string>());

    public EntryBody ToBody() => new EntryBody()
        .Add("role", Role.Name)
        .Add("purpose", Purpose?.Name)
        .Add("nodes", Scope?.Nodes ?? [])
        .Add("checks", Scope?.Checks ?? []);

    public Caller ToCaller(string name, string credential) =>
        new(name, Role, credential) { Permissions = Purpose?.Permissions ?? Role.Permissions, Scope = Scope };

    private static T? ReadChoice<T>(ConfigBlock block, string key, ImmutableArray<T> choices, Func<T, string> getName)
        where T : class => block.GetOptionalString(key) is not { } name ? null
            : choices.FirstOrDefault(choice => getName(choice) == name)
                ?? throw block.CreateInvalidValueError(key, $"one of {string.Join(", ", choices.Select(getName))}");

    private static ImmutableArray<string> ReadTerms(ConfigBlock block, string key)
    {
        var terms = block.GetStrings(key);
        foreach (var term in terms)
        {
            if (AccountValidators.ValidateScopeTerm(term) is { } error)
            {
                throw block.CreateError(key, $"{error}, got \"{ControlCharEscaper.Escape(term)}\"");
            }
        }

        return terms;
    }
}
