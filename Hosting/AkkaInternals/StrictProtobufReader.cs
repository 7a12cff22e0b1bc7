namespace ClusterMonitor.Hosting.AkkaInternals;

/// <summary>
/// Enumerates the fields of a protobuf message. Standard parsers overwrite or merge duplicate fields. This reader rejects duplicates so
/// that the message filter and the deserializer cannot interpret a message differently.
/// </summary>
/// <param name="repeatedField">The number of the only field that may be repeated, or 0 for none.</param>
internal ref struct StrictProtobufReader(ReadOnlySpan<byte> message, int repeatedField = 0)
{
    private readonly ReadOnlySpan<byte> _message = message;
    private ProtoField _field;
    private int _offset;
    private ulong _seenFields;

    public readonly int FieldNumber => _field.Number;

    /// <summary>Gets the content of a length-delimited field.</summary>
    public readonly ReadOnlySpan<byte> Bytes => _field.WireType == 2 ? _message[_field.Value] : throw CreateWireTypeException();

    public readonly int Int32Value =>
        _field is { WireType: 0, Integer: <= int.MaxValue } ? (int)_field.Integer : throw CreateWireTypeException();

    public readonly ulong Fixed64Value =>
        _field.WireType == 1 ? BitConverter.ToUInt64(_message[_field.Value]) : throw CreateWireTypeException();

    public bool MoveNext()
    {
        if (_offset == _message.Length)
        {
            return false;
        }

        _field = ProtoField.ReadNext(_message, ref _offset);
        if (_field.Number < 64 && _field.Number != repeatedField)
        {
            var bit = 1UL << _field.Number;
            if ((_seenFields & bit) != 0)
            {
                throw new InvalidDataException("duplicate field in message");
            }

            _seenFields |= bit;
        }

        return true;
    }

    /// <summary>
    /// Returns the content of field 1, or an empty span if the field is absent. In Akka messages, field 1 identifies the actor or address.
    /// </summary>
    /// <param name="message">The serialized message. Field 2 may be repeated.</param>
    public static ReadOnlySpan<byte> ReadFirstField(ReadOnlySpan<byte> message)
    {
        ReadOnlySpan<byte> first = default;
        for (var fields = new StrictProtobufReader(message, repeatedField: 2); fields.MoveNext();)
        {
            if (fields.FieldNumber == 1)
            {
                first = fields.Bytes;
            }
        }

        return first;
    }

    private static InvalidDataException CreateWireTypeException() => new("unexpected wire type for field");
}
