namespace ClusterMonitor.Seed.ControlPlane.SharedConfig;

/// <summary>Builds HOCON values for system-generated entries.</summary>
internal static class HoconBuilder
{
    private static HoconOrigin Origin => HoconObject.Empty.Origin;

    /// <summary>Creates an object from the fields whose value is not null.</summary>
    public static HoconObject CreateObject(params IEnumerable<(string Key, HoconValue? Value)> fields) =>
        new([.. fields.Where(f => f.Value is not null).Select(f => KeyValuePair.Create(f.Key, f.Value!))], Origin);

    public static HoconArray CreateArray(IEnumerable<HoconValue> items) => new([.. items], Origin);

    public static HoconScalar CreateString(string text) => new(text, quoted: true, Origin);

    public static HoconScalar CreateBoolean(bool value) => new(value ? "true" : "false", quoted: false, Origin);

    public static HoconScalar CreateNumber(long number) => new(number.ToString(CultureInfo.InvariantCulture), quoted: false, Origin);
}
